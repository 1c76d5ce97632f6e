package org.tallyring.files;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractBlockingStub;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.SetAttributesRequest;
import org.tallyring.proto.v1.SetAttributesResponse;
import org.tallyring.proto.v1.UpdateNamespaceRequest;

/**
 * Sends the updates of a catalog in several concurrent lanes. A key always takes the same lane, and
 * a lane has one request in flight, so the updates of a key apply in order. Used by one thread.
 */
final class CatalogSink implements CatalogImport.Sink, AutoCloseable {

  private static final int LANES = 4;
  private static final int REQUEST_UPDATES = AttributeRules.MAX_UPDATES / 2;
  private static final int REQUEST_BYTES = 512 << 10;

  /**
   * Under {@code max_rate}, a request has at most this fraction of a second's updates. A large one
   * could wait for the quota beyond its deadline.
   */
  private static final int REQUESTS_PER_SECOND = 50;

  private record Row(String file, long line, AttributeUpdate update) {}

  private static final class Lane {
    List<Row> rows = new ArrayList<>();
    int bytes;
    CompletableFuture<?> inFlight = CompletableFuture.completedFuture(null);
  }

  private final ReplayTarget target;
  private final Rejections rejections;
  private final ServerConnection connection;
  private final ExecutorService senders = Executors.newVirtualThreadPerTaskExecutor();
  private final List<Lane> lanes = Stream.generate(Lane::new).limit(LANES).toList();
  private final AtomicLong applied = new AtomicLong();
  private final AtomicLong stale = new AtomicLong();
  private final AtomicBoolean notedRetry = new AtomicBoolean();
  private final AtomicReference<@Nullable ConnectorException> failure = new AtomicReference<>();

  private long requestUpdates = REQUEST_UPDATES;

  CatalogSink(ReplayTarget target, Rejections rejections) {
    this.target = target;
    this.rejections = rejections;
    connection = target.connection();
  }

  /**
   * Fails unless the namespace has these attributes. With {@code --create}, adds what is missing.
   */
  void prepare(List<String> names) {
    NamespaceDefinition existing = target.definition(connection);
    if (existing != null && existing.getLimits().hasMaxRate()) {
      requestUpdates =
          Math.clamp(existing.getLimits().getMaxRate() / REQUESTS_PER_SECOND, 1, REQUEST_UPDATES);
    }
    List<String> missing = new ArrayList<>(names);
    missing.removeAll(existing == null ? List.of() : existing.getAttributesList());
    if (missing.isEmpty()) {
      return;
    }
    if (!target.create()) {
      throw ConnectorException.failed(
          existing == null
              ? "namespace %s does not exist; create it with `tally namespace create`, or add --create"
                  .formatted(target.namespace())
              : "namespace %1$s lacks attributes; declare them with `tally namespace set %1$s --attributes %2$s`, or add --create"
                  .formatted(target.namespace(), String.join(",", missing)));
    }
    if (existing == null) {
      create(names);
    }
    // Also after a creation, which another process may have won.
    UpdateNamespaceRequest request =
        UpdateNamespaceRequest.newBuilder()
            .setNamespace(target.namespace())
            .addAllAttributes(names)
            .build();
    String ignored =
        AttributeRules.ignored(
            request,
            call(connection.adminStub(), stub -> stub.updateNamespace(request)).getNamespace());
    if (ignored != null) {
      throw ConnectorException.failed(ignored);
    }
  }

  private void create(List<String> attributes) {
    CreateNamespaceRequest request =
        CreateNamespaceRequest.newBuilder()
            .setNamespace(
                NamespaceDefinition.newBuilder()
                    .setName(target.namespace())
                    .addAllAttributes(attributes))
            .build();
    try {
      call(connection.adminStub(), stub -> stub.createNamespace(request));
    } catch (ConnectorException e) {
      if (!(e.getCause() instanceof StatusRuntimeException cause)
          || Errors.reasonOf(cause) != ErrorReason.ERROR_REASON_NAMESPACE_EXISTS) {
        throw e;
      }
    }
  }

  @Override
  public void add(String file, long line, AttributeUpdate update) {
    ConnectorException failed = failure.get();
    if (failed != null) {
      throw failed;
    }
    Lane lane = lanes.get(Math.floorMod(update.getKey().hashCode(), LANES));
    lane.rows.add(new Row(file, line, update));
    lane.bytes += update.getSerializedSize();
    if (lane.rows.size() == requestUpdates || lane.bytes >= REQUEST_BYTES) {
      flush(lane);
    }
  }

  private void flush(Lane lane) {
    lane.inFlight.join();
    List<Row> rows = lane.rows;
    lane.rows = new ArrayList<>();
    lane.bytes = 0;
    if (!rows.isEmpty() && failure.get() == null) {
      lane.inFlight = CompletableFuture.runAsync(() -> send(rows), senders);
    }
  }

  private void send(List<Row> rows) {
    SetAttributesRequest request =
        SetAttributesRequest.newBuilder()
            .setNamespace(target.namespace())
            .addAllUpdates(rows.stream().map(Row::update).toList())
            .setPartial(true)
            .build();
    try {
      SetAttributesResponse response =
          call(
              CounterServiceGrpc.newBlockingStub(connection.channel()),
              stub -> stub.setAttributes(request));
      applied.addAndGet(response.getApplied());
      stale.addAndGet(response.getStaleRowsCount());
      for (RowFailure rejected : response.getFailuresList()) {
        Row row = rows.get(rejected.getRow());
        rejections.add(row.file() + ":" + row.line(), rejected.getMessage());
      }
    } catch (ConnectorException e) {
      failure.compareAndSet(null, e);
    }
  }

  private <S extends AbstractBlockingStub<S>, T> T call(S stub, Function<S, T> rpc) {
    return connection.callWithin(
        target.deadline(),
        stub,
        rpc,
        cause -> {
          if (!notedRetry.getAndSet(true)) {
            target.notes().accept(cause.getMessage() + " (retrying)");
          }
        });
  }

  /** Sends the rest, and waits. Returns why some updates have no outcome; null if all have one. */
  @Nullable String finish() {
    lanes.forEach(this::flush);
    lanes.forEach(lane -> lane.inFlight.join());
    ConnectorException failed = failure.get();
    return failed == null
        ? null
        : "the import stopped, and can be repeated: " + failed.getMessage();
  }

  long applied() {
    return applied.get();
  }

  long stale() {
    return stale.get();
  }

  @Override
  public void close() {
    senders.shutdownNow();
    connection.close();
  }
}
