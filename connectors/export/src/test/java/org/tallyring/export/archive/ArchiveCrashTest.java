package org.tallyring.export.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.connection.ServerConnection;
import org.tallyring.connection.Timeouts;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.HoldJournalRequest;
import org.tallyring.proto.v1.HoldJournalResponse;
import org.tallyring.proto.v1.JournalCursor;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ReadCountedRequest;
import org.tallyring.proto.v1.ReadCountedResponse;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.storage.DirectoryStore;
import org.tallyring.storage.ObjectStore;
import org.tallyring.testkit.CrashPoint;
import org.tallyring.testkit.Waits;

/** Crashes an export, and then its recovery, before and after every operation of the store. */
final class ArchiveCrashTest {

  private static final int RANGES = 2;
  private static final long ENTRY_MILLIS = Duration.ofMinutes(30).toMillis();
  private static final int DELETION = 1;
  private static final int MISDATED = 3;

  /** The first retained entry of each range. Every entry has its own segment. */
  private final Map<Integer, Long> retained = new ConcurrentHashMap<>();

  private final Set<String> holders = ConcurrentHashMap.newKeySet();
  private volatile int entries;

  @AutoClose("shutdownNow")
  private final Server server =
      NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .directExecutor()
          .addService(new Journals())
          .addService(new Topologies())
          .build();

  @Test
  void aRerunArchivesEachChangeOnce(@TempDir Path directory) throws IOException {
    HostPort address = new HostPort("127.0.0.1", server.start().getPort());
    try (var connection =
        ServerConnection.to(address, new Timeouts(Waits.TIMEOUT, Waits.TIMEOUT), Login.NONE)) {
      ArchiveCalls cluster = new ArchiveCalls(connection, Waits.TIMEOUT, note -> {});
      CrashPoint.forEach(crash ->
          check(crash, cluster, new DirectoryStore(Files.createTempDirectory(directory, ""))));
    }
  }

  private void check(CrashPoint crash, ArchiveCalls cluster, ObjectStore store) throws Throwable {
    retained.clear();
    holders.clear();
    entries = 3;
    crash.run(() -> export(cluster, crash.wrap(ObjectStore.class, store)));
    List<String> visible = publishedKeys(store);
    CrashPoint.forEach(
        again -> again.run(new Archive(again.wrap(ObjectStore.class, store))::recover));
    // The journals grow, so that the rerun does not simply write the same files again.
    entries = 4;
    export(cluster, store);

    List<String> keys = publishedKeys(store);
    assertThat(keys).containsExactlyInAnyOrder("0-0", "0-2", "0-3", "1-0", "1-2", "1-3");
    assertThat(keys.subList(0, visible.size())).as("published rows are final").isEqualTo(visible);
    Archive archive = new Archive(store);
    ArchiveCommit last = archive.recover().orElseThrow();
    List<String> changes = new ArrayList<>();
    for (long number = 1; number <= last.getNumber(); number++) {
      archive
          .read(number)
          .getChangesList()
          .forEach(each -> changes.add(each.getKind() + each.getKeysList()));
    }
    assertThat(changes).containsExactly("delete_keys[0-1]", "delete_keys[1-1]");
    assertThat(last.getRangesList())
        .as("a wrong clock does not make the archive look complete")
        .allMatch(range -> range.getUntilMillis() == (MISDATED - 1) * ENTRY_MILLIS);
    assertThat(holders).containsExactly(last.getArchive());
    assertThat(retained).isEqualTo(Map.of(0, 4L, 1, 4L));
    assertThat(store.list("_pending/")).isEmpty();
  }

  private static void export(ArchiveCalls cluster, ObjectStore store) throws IOException {
    var settings = new ArchiveExport.Settings("shop", Duration.ofDays(1), null, false);
    var silent = Reflection.newProxy(ArchiveExport.Listener.class, (proxy, method, values) -> "");
    new ArchiveWriter(new Archive(store), settings, cluster, silent).catchUp();
  }

  /** Reads as a query engine does, without the commits. */
  private static List<String> publishedKeys(ObjectStore store) throws IOException {
    List<String> keys = new ArrayList<>();
    for (String name : store.list("").keySet()) {
      if (name.endsWith(".parquet")) {
        ArchivedRow.read(store.localCopy(name), row -> keys.add(row.key()));
      }
    }
    return keys;
  }

  private static JournalCursor cursor(long entry) {
    return JournalCursor.newBuilder()
        .setEntry(JournalPosition.newBuilder().setSegment(entry))
        .build();
  }

  private static <T> void respond(StreamObserver<T> call, T response) {
    call.onNext(response);
    call.onCompleted();
  }

  private static final class Topologies extends TopologyServiceGrpc.TopologyServiceImplBase {
    @Override
    public void getTopology(GetTopologyRequest request, StreamObserver<GetTopologyResponse> call) {
      var topology = Topology.newBuilder().setRangeCount(RANGES);
      respond(call, GetTopologyResponse.newBuilder().setTopology(topology).build());
    }
  }

  /** Drops each entry as soon as the archive's hold allows it. */
  private final class Journals extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void getNamespace(
        GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> call) {
      var namespace = NamespaceDefinition.newBuilder().setName("shop");
      respond(call, GetNamespaceResponse.newBuilder().setNamespace(namespace).build());
    }

    @Override
    public void holdJournal(HoldJournalRequest request, StreamObserver<HoldJournalResponse> call) {
      holders.add(request.getArchive());
      long from = request.getFrom().getEntry().getSegment();
      long first = retained.merge(request.getRangeId(), from, Math::max);
      respond(
          call,
          HoldJournalResponse.newBuilder()
              .setFirst(cursor(first))
              .setGap(from < first)
              .setNowMillis(entries * ENTRY_MILLIS)
              .build());
    }

    @Override
    public void readCounted(ReadCountedRequest request, StreamObserver<ReadCountedResponse> call) {
      var page = ReadCountedResponse.newBuilder().setNext(cursor(entries)).setAtEnd(true);
      for (long i = request.getFrom().getEntry().getSegment(); i < entries; i++) {
        ByteString key = ByteString.copyFromUtf8(request.getRangeId() + "-" + i);
        var change = page.addChangesBuilder().setCursor(cursor(i));
        change.setAcceptedAtMillis((i == MISDATED ? 20_000 : i) * ENTRY_MILLIS);
        if (i == DELETION) {
          change.getKeysDeletedBuilder().addKeys(key);
        } else {
          var rows = change.getBatchBuilder().getRowsBuilder();
          rows.addMetrics("clicks").setKeys(key).addKeyLengths(key.size());
        }
      }
      respond(call, page.build());
    }
  }
}
