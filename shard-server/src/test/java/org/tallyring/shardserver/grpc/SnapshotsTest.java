package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.InlineNamespace;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.internal.v1.PortableBlock;
import org.tallyring.proto.internal.v1.PortableChunk;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.StageNamespaceRequest;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.BackUpRangeRequest;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.CreateSnapshotResponse;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ExportSnapshotRequest;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.ImportSnapshotRequest;
import org.tallyring.proto.v1.ImportSnapshotResponse;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.ListSnapshotsRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.proto.v1.SnapshotInfo;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.testkit.Waits;

/** Snapshots through the services of two shards. */
class SnapshotsTest {

  private static final int KEYS = 30;

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private ShardCluster cluster;
  private AdminServiceBlockingStub admin;
  private CounterServiceBlockingStub counter;

  @BeforeEach
  void start() {
    cluster = new ShardCluster(grpc);
    cluster.assign(ShardCluster.UNOWNED, ShardCluster.SECOND);
    admin = AdminServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST));
    counter = CounterServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.SECOND));
    create("shop", "clicks");
    cluster.tell();
    record("shop", 1);
  }

  private void create(String name, String metric) {
    admin.createNamespace(
        CreateNamespaceRequest.newBuilder()
            .setNamespace(
                NamespaceDefinition.newBuilder()
                    .setName(name)
                    .addMetrics(MetricDefinition.newBuilder().setName(metric)))
            .build());
  }

  /** Adds {@code factor * (i + 1)} to key i. */
  private void record(String namespace, long factor) {
    RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(namespace);
    for (int i = 0; i < KEYS; i++) {
      request.addIncrements(
          Increment.newBuilder()
              .setMetric("clicks")
              .setKey(key(i))
              .setDelta(factor * (i + 1))
              .setEventTimeMillis(ShardCluster.NOW));
    }
    counter.record(request.build());
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key-" + number);
  }

  private void assertCounts(String namespace, long factor) {
    GetCountsRequest.Builder request =
        GetCountsRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric("clicks")
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL));
    for (int i = 0; i < KEYS; i++) {
      request.addKeys(key(i));
    }
    List<Long> counts =
        counter.getCounts(request.build()).getCountsList().stream()
            .map(KeyCount::getCount)
            .toList();
    assertThat(counts).hasSize(KEYS);
    for (int i = 0; i < KEYS; i++) {
      assertThat(counts.get(i)).as("key-%d", i).isEqualTo(factor * (i + 1));
    }
  }

  private SnapshotInfo snapshot(String name, String namespace) {
    CreateSnapshotResponse last = CreateSnapshotResponse.getDefaultInstance();
    Iterator<CreateSnapshotResponse> answers =
        admin.createSnapshot(
            CreateSnapshotRequest.newBuilder().setName(name).setNamespace(namespace).build());
    while (answers.hasNext()) {
      last = answers.next();
    }
    return last.getSnapshot();
  }

  private RestoreSnapshotResponse restore(String name, String namespace) {
    RestoreSnapshotResponse last = RestoreSnapshotResponse.getDefaultInstance();
    Iterator<RestoreSnapshotResponse> answers =
        admin.restoreSnapshot(
            RestoreSnapshotRequest.newBuilder().setName(name).setNamespace(namespace).build());
    while (answers.hasNext()) {
      last = answers.next();
    }
    cluster.tell();
    return last;
  }

  private List<SnapshotInfo> list() {
    return admin.listSnapshots(ListSnapshotsRequest.getDefaultInstance()).getSnapshotsList();
  }

  @Test
  void restoresIntoANewNamespaceWithDifferentKeyPlacement() {
    SnapshotInfo made = snapshot("monday", "shop");
    record("shop", 10);

    RestoreSnapshotResponse restored = restore("monday", "then");

    assertThat(made.getComplete()).isTrue();
    assertThat(made.getKeys()).isEqualTo(KEYS);
    assertThat(list()).containsExactly(made);
    assertThat(restored.getKeys()).isEqualTo(KEYS);
    assertThat(restored.getNamespace()).isEqualTo("then");
    assertCounts("then", 1);
    assertCounts("shop", 11);
  }

  @Test
  void theLimitRejectsANewSnapshotButNoRestore() {
    snapshot("monday", "shop");
    for (int i = 1; i < 20_000; i++) {
      cluster.coordination.snapshots().tamper("s" + i, absent -> absent);
    }

    assertThatThrownBy(() -> snapshot("tuesday", "shop"))
        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "limit of 20000 snapshots");
    assertThat(restore("monday", "then").getKeys()).isEqualTo(KEYS);
  }

  @Test
  void snapshotAndRestoreCallsHaveNoDeadline() {
    snapshot("monday", "shop");
    restore("monday", "then");

    assertThat(cluster.withDeadline).filteredOn(method -> method.endsWith("Namespace")).isEmpty();
  }

  /** Starts a snapshot of which only the first shard stores its two parts. */
  private CountDownLatch startSnapshot(String name) {
    CountDownLatch second = cluster.holdScanner(ShardCluster.SECOND);
    Iterator<CreateSnapshotResponse> progress =
        admin.createSnapshot(
            CreateSnapshotRequest.newBuilder().setName(name).setNamespace("shop").build());
    progress.next();
    progress.next();
    assertThat(cluster.archive.size()).isEqualTo(2);
    return second;
  }

  private void awaitNoSnapshot() {
    await()
        .pollInterval(5, TimeUnit.MILLISECONDS)
        .until(() -> list().isEmpty() && cluster.archive.size() == 0);
  }

  @Test
  void discardsACancelledSnapshot() throws Exception {
    CountDownLatch second;
    try (Context.CancellableContext caller = Context.current().withCancellation()) {
      second = caller.call(() -> startSnapshot("monday"));
    }
    try {
      awaitNoSnapshot();
    } finally {
      second.countDown();
    }

    snapshot("monday", "shop");
    assertThat(cluster.archive.size()).isEqualTo(4);
  }

  @Test
  void aSnapshotFailsIfItsNamespaceIsReplacedMeanwhile() {
    CountDownLatch second = cluster.holdScanner(ShardCluster.SECOND);
    Iterator<CreateSnapshotResponse> progress =
        admin.createSnapshot(
            CreateSnapshotRequest.newBuilder().setName("monday").setNamespace("shop").build());
    progress.next();
    admin.deleteNamespace(DeleteNamespaceRequest.newBuilder().setName("shop").build());
    create("shop", "clicks");
    second.countDown();

    assertThatThrownBy(() -> progress.forEachRemaining(response -> {}))
        .satisfies(e -> assertRefused(e, Code.ABORTED, ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT));
    awaitNoSnapshot();
  }

  @Test
  void theControllerDiscardsASnapshotWhoseCreatorHasDied() {
    CountDownLatch second = startSnapshot("monday");
    try {
      // The record as a previous process of the shard would have left it.
      cluster
          .coordination
          .snapshots()
          .tamper("monday", stored -> stored.toBuilder().setCreatorIncarnation(42).build());

      cluster.elect(ShardCluster.SECOND);

      awaitNoSnapshot();
    } finally {
      second.countDown();
    }
  }

  @Test
  void countingContinuesAfterAnInPlaceRestore() {
    snapshot("monday", "shop");
    record("shop", 10);

    restore("monday", "");
    assertCounts("shop", 1);
    record("shop", 3);

    assertCounts("shop", 4);
  }

  @Test
  void rankingsCoverOnlyTheUidWhoseCountsTheyHave() {
    snapshot("monday", "shop");
    long replaced = shop().getUid();
    assertThat(collect().getCovered().getUidsList()).contains(replaced);

    admin
        .restoreSnapshot(RestoreSnapshotRequest.newBuilder().setName("monday").build())
        .forEachRemaining(response -> {});
    assertThat(collect().getCovered().getUidsList()).doesNotContain(replaced, shop().getUid());

    cluster.tell();
    CollectTopKResponse after = collect();
    assertThat(after.getCovered().getUidsList()).contains(shop().getUid());
    assertThat(after.getRanges(0).getRankingsList())
        .extracting(RangeRanking::getNamespaceUid)
        .containsOnly(shop().getUid());
  }

  @Test
  void aSnapshotIncludesARestoreThatTheRangesHaveNotSettled() throws Exception {
    snapshot("monday", "shop");
    NamespaceDefinition restored =
        shop().toBuilder().setUid(4711).setRevision(2).setReplacesUid(shop().getUid()).build();
    List<ByteString> blocks = export("monday");
    for (ByteString block : blocks.subList(1, blocks.size())) {
      PortableChunk chunk = PortableBlock.parseFrom(block).getChunk();
      StageNamespaceRequest.Builder stage =
          StageNamespaceRequest.newBuilder().setRangeId(chunk.getPart());
      stage
          .getPieceBuilder()
          .setNamespaceUid(restored.getUid())
          .setSequence(1)
          .setDefinition(restored)
          .setPieces(chunk.getPieces());
      String owner = chunk.getPart() < 2 ? ShardCluster.FIRST : ShardCluster.SECOND;
      RangeServiceGrpc.newBlockingStub(cluster.channel(owner)).stageNamespace(stage.build());
    }
    cluster.coordination.namespaces().tamper("shop", before -> restored);
    cluster.tell();
    assertThat(collect().getCovered().getUidsList()).doesNotContain(restored.getUid());

    snapshot("tuesday", "shop");

    restore("tuesday", "then");
    assertCounts("then", 1);
  }

  /** Backs up the default namespace, which is empty, and then {@code shop}. */
  private InlineNamespace.Builder backUp(NamespaceDefinition shop) {
    InlineNamespace.Builder content = InlineNamespace.newBuilder().setDefinition(shop);
    BackUpRangeRequest.Builder request =
        BackUpRangeRequest.newBuilder()
            .setNamespaceUid(ShardCluster.DEFAULT.getUid())
            .setRevision(ShardCluster.DEFAULT.getRevision());
    request
        .addFurtherNamespacesBuilder()
        .setName("shop")
        .setUid(shop.getUid())
        .setRevision(shop.getRevision());
    for (int range = 0; range < ShardCluster.TABLE.rangeCount(); range++) {
      List<ByteString> chunks = new ArrayList<>();
      admin
          .backUpRange(request.setRangeId(range).build())
          .forEachRemaining(response -> chunks.add(response.getState()));
      content.addStates(ByteString.copyFrom(chunks));
    }
    return content;
  }

  private void restoreInline(InlineNamespace.Builder content) {
    admin
        .restoreSnapshot(
            RestoreSnapshotRequest.newBuilder()
                .setName("backup")
                .setContent(content.build().toByteString())
                .build())
        .forEachRemaining(response -> {});
  }

  @Test
  void anInlineRestoreNeedsTheSameRanges() {
    NamespaceDefinition replaced = shop();
    InlineNamespace.Builder content = backUp(replaced);
    record("shop", 10);

    assertThatThrownBy(() -> restoreInline(content.clone().addStates(ByteString.EMPTY)))
        .satisfies(e ->
            assertRefused(e, Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_SNAPSHOT_MISMATCH));
    for (ByteString wrong : List.of(content.getStates(1), content.getStates(0).substring(0, 50))) {
      assertThatThrownBy(() -> restoreInline(content.clone().setStates(0, wrong)))
          .satisfies(e ->
              assertRefused(e, Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_BAD_SNAPSHOT));
    }
    assertCounts("shop", 11);

    restoreInline(content);

    assertCounts("shop", 1);
    assertThat(cluster.archive.size()).isZero();
    // The views still have the replaced namespace.
    assertThatThrownBy(() -> backUp(replaced))
        .satisfies(e -> assertRefused(e, Code.ABORTED, ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT));
  }

  private NamespaceDefinition shop() {
    return cluster.coordination.namespaces().stored("shop").value();
  }

  private CollectTopKResponse collect() {
    return cluster
        .collectTopK(ShardCluster.FIRST, CollectTopKRequest.newBuilder().setSelective(true).build())
        .join();
  }

  @Test
  void writesThroughAStaleShardCountInTheRestoredNamespace() {
    snapshot("monday", "shop");
    record("shop", 10);
    Iterator<RestoreSnapshotResponse> answers =
        admin.restoreSnapshot(RestoreSnapshotRequest.newBuilder().setName("monday").build());
    answers.forEachRemaining(answer -> {});

    // The second shard's view still has the namespace that was replaced.
    record("shop", 3);

    assertCounts("shop", 4);
    cluster.tell();
    assertCounts("shop", 4);
  }

  @Test
  void anExportIsImportedUnderAnotherName() throws InterruptedException {
    snapshot("monday", "shop");
    List<ByteString> blocks = export("monday");

    List<Object> answers = importBlocks("copy", blocks);

    assertThat(answers.get(answers.size() - 1)).isInstanceOf(ImportSnapshotResponse.class);
    assertThat(list()).extracting(SnapshotInfo::getName).containsExactly("copy", "monday");
    restore("copy", "then");
    assertCounts("then", 1);
  }

  @Test
  void anExportOfAClusterWithMoreRangesIsRestored() throws Exception {
    snapshot("monday", "shop");
    List<ByteString> blocks = new ArrayList<>();
    for (ByteString block : export("monday")) {
      PortableBlock.Builder ofMore = PortableBlock.parseFrom(block).toBuilder();
      if (ofMore.hasHeader()) {
        ofMore.getHeaderBuilder().addAllPartKeys(List.of(0L, 0L, 0L, 0L, 0L));
      } else {
        ofMore.getChunkBuilder().setPart(2 * ofMore.getChunk().getPart() + 1);
      }
      blocks.add(ofMore.build().toByteString());
    }

    importBlocks("copy", blocks);

    assertThat(list().get(0).getRanges()).isEqualTo(9);
    restore("copy", "then");
    assertCounts("then", 1);
  }

  private List<ByteString> export(String name) {
    List<ByteString> blocks = new ArrayList<>();
    admin
        .exportSnapshot(ExportSnapshotRequest.newBuilder().setName(name).build())
        .forEachRemaining(response -> blocks.add(response.getBlock()));
    return blocks;
  }

  /** Sends blocks sequentially and returns the responses, the last of which may be a failure. */
  private List<Object> importBlocks(String name, List<ByteString> blocks)
      throws InterruptedException {
    BlockingQueue<Object> answered = new LinkedBlockingQueue<>();
    StreamObserver<ImportSnapshotRequest> requests =
        AdminServiceGrpc.newStub(cluster.channel(ShardCluster.SECOND))
            .importSnapshot(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ImportSnapshotResponse response) {
                    answered.add(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    answered.add(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    List<Object> answers = new ArrayList<>();
    for (int i = 0; i < blocks.size(); i++) {
      requests.onNext(
          ImportSnapshotRequest.newBuilder()
              .setName(name)
              .setBlock(blocks.get(i))
              .setLast(i == blocks.size() - 1)
              .build());
      Object answer = answered.poll(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      answers.add(answer);
      if (!(answer instanceof ImportSnapshotResponse)) {
        return answers;
      }
    }
    requests.onCompleted();
    return answers;
  }

  @Test
  void rejectsACorruptImportAndCleansUp() throws InterruptedException {
    snapshot("monday", "shop");
    int stored = cluster.archive.size();
    List<ByteString> blocks = new ArrayList<>(export("monday"));
    PortableBlock.Builder damaged = PortableBlock.newBuilder();
    damaged.getChunkBuilder().setPart(3).setPieces(ByteString.copyFromUtf8("nothing"));
    blocks.add(damaged.build().toByteString());

    List<Object> answers = importBlocks("copy", blocks.subList(0, 1));
    assertThat(answers).hasSize(1);
    admin.deleteSnapshot(DeleteSnapshotRequest.newBuilder().setName("copy").build());
    answers = importBlocks("copy", List.of(blocks.get(0), blocks.get(blocks.size() - 1)));

    assertRefused(
        (Throwable) answers.get(answers.size() - 1),
        Code.INVALID_ARGUMENT,
        ErrorReason.ERROR_REASON_BAD_SNAPSHOT);
    assertThat(list()).extracting(SnapshotInfo::getName).containsExactly("monday");
    assertThat(cluster.archive.size()).isEqualTo(stored);
  }

  @Test
  void restoringACorruptSnapshotChangesNothing() {
    snapshot("monday", "shop");
    NamedSnapshot stored = cluster.coordination.snapshots().stored("monday").value();
    cluster.archive.replace(stored.getParts(0).getLedger(), List.of(new byte[] {3, 1, 2, 3, 4, 5}));

    assertThatThrownBy(() -> restore("monday", ""))
        .satisfies(e -> assertRefused(e, Code.DATA_LOSS, ErrorReason.ERROR_REASON_BAD_SNAPSHOT));
    assertThatThrownBy(() -> restore("monday", "then"));

    assertCounts("shop", 1);
    assertThat(cluster.coordination.namespaces().stored("then").version()).isNegative();
  }

  @Test
  void anInterruptedRestoreIsNotServedAndCanBeRetried() {
    snapshot("monday", "shop");
    RangeServiceGrpc.newBlockingStub(cluster.channel(ShardCluster.FIRST))
        .stageNamespace(
            StageNamespaceRequest.newBuilder()
                .setRangeId(0)
                .setPiece(
                    NamespaceRestored.newBuilder()
                        .setNamespaceUid(4711)
                        .setSequence(1)
                        .setDefinition(NamespaceDefinition.newBuilder().setName("then")))
                .build());
    assertThatThrownBy(() -> assertCounts("then", 1))
        .satisfies(
            e -> assertRefused(e, Code.NOT_FOUND, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND));

    restore("monday", "then");

    assertCounts("then", 1);
  }

  @Test
  void aConcurrentNamespaceChangeWinsOverTheRestore() {
    snapshot("monday", "shop");
    record("shop", 10);
    cluster
        .coordination
        .namespaces()
        .happensBeforeNext(() ->
            cluster
                .coordination
                .namespaces()
                .tamper(
                    "shop",
                    before -> before.toBuilder().setRevision(before.getRevision() + 1).build()));

    assertThatThrownBy(() -> restore("monday", ""))
        .satisfies(e -> assertRefused(e, Code.ABORTED, ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT));
    assertCounts("shop", 11);

    restore("monday", "");
    assertCounts("shop", 1);
  }

  @Test
  void rejectsInvalidRequests() {
    snapshot("monday", "shop");
    create("other", "views");

    assertThatThrownBy(() -> snapshot("monday", "shop"))
        .satisfies(
            e -> assertRefused(e, Code.ALREADY_EXISTS, ErrorReason.ERROR_REASON_SNAPSHOT_EXISTS));
    assertThatThrownBy(() -> snapshot("Monday!", "shop"))
        .satisfies(e -> assertRefused(e, Code.INVALID_ARGUMENT, ErrorReason.ERROR_REASON_BAD_NAME));
    assertThatThrownBy(() -> snapshot("tuesday", "nowhere"))
        .satisfies(
            e -> assertRefused(e, Code.NOT_FOUND, ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND));
    assertThatThrownBy(() -> restore("sunday", ""))
        .satisfies(
            e -> assertRefused(e, Code.NOT_FOUND, ErrorReason.ERROR_REASON_SNAPSHOT_NOT_FOUND));
    assertThatThrownBy(() -> restore("monday", "other"))
        .satisfies(e ->
            assertRefused(e, Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_SNAPSHOT_MISMATCH));
    assertThat(list()).extracting(SnapshotInfo::getName).containsExactly("monday");
  }

  @Test
  void deletingASnapshotDeletesItsParts() {
    snapshot("monday", "shop");

    admin.deleteSnapshot(DeleteSnapshotRequest.newBuilder().setName("monday").build());

    assertThat(list()).isEmpty();
    assertThat(cluster.archive.size()).isZero();
    assertThatThrownBy(() ->
            admin.deleteSnapshot(DeleteSnapshotRequest.newBuilder().setName("monday").build()))
        .satisfies(
            e -> assertRefused(e, Code.NOT_FOUND, ErrorReason.ERROR_REASON_SNAPSHOT_NOT_FOUND));
  }

  private void delete(String name) {
    admin.deleteSnapshot(DeleteSnapshotRequest.newBuilder().setName(name).build());
  }

  @Test
  void namesAreUniqueWithinANamespaceOnly() throws Exception {
    create("other", "clicks");
    cluster.tell();
    record("other", 5);
    snapshot("monday", "shop");

    assertThat(snapshot("monday", "other").getName()).isEqualTo("monday");

    assertThat(list())
        .extracting(each -> each.getNamespace() + " " + each.getName())
        .containsExactly("other monday", "shop monday");
    assertThat(PortableBlock.parseFrom(export("other:monday").get(0)).getHeader().getName())
        .isEqualTo("monday");
    assertThatThrownBy(() -> restore("monday", "")).hasMessageContaining("NAMESPACE:monday");
    assertThatThrownBy(() -> delete("monday")).hasMessageContaining("NAMESPACE:monday");

    delete("shop:monday");

    assertThatThrownBy(() -> delete("shop:monday"))
        .satisfies(
            e -> assertRefused(e, Code.NOT_FOUND, ErrorReason.ERROR_REASON_SNAPSHOT_NOT_FOUND));
    assertThatThrownBy(() -> snapshot("monday", "other"))
        .satisfies(
            e -> assertRefused(e, Code.ALREADY_EXISTS, ErrorReason.ERROR_REASON_SNAPSHOT_EXISTS));
    restore("monday", "then");
    assertCounts("then", 5);
  }

  @Test
  void aSnapshotUsesADefinitionThatRangesHaveNotYetSeen() {
    admin.createMetric(
        CreateMetricRequest.newBuilder()
            .setNamespace("shop")
            .setMetric(MetricDefinition.newBuilder().setName("views"))
            .build());

    snapshot("monday", "shop");
    restore("monday", "then");

    assertCounts("then", 1);
  }

  private static void assertRefused(Throwable e, Code code, ErrorReason reason) {
    assertThat(Status.fromThrowable(e).getCode()).isEqualTo(code);
    assertThat(Errors.reasonOf(e)).isEqualTo(reason);
  }
}
