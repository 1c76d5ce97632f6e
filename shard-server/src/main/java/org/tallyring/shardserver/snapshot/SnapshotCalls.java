package org.tallyring.shardserver.snapshot;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.CreateSnapshotResponse;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.DeleteSnapshotResponse;
import org.tallyring.proto.v1.ExportSnapshotRequest;
import org.tallyring.proto.v1.ExportSnapshotResponse;
import org.tallyring.proto.v1.ImportSnapshotRequest;
import org.tallyring.proto.v1.ImportSnapshotResponse;
import org.tallyring.proto.v1.ListSnapshotsResponse;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.shardserver.peer.Calls;

/** Serves the snapshot calls of AdminService, each on its own thread. */
public final class SnapshotCalls {

  private final NamedSnapshots snapshots;
  private final SnapshotCreation creation;
  private final SnapshotRestoration restoration;
  private final Executor executor;

  /**
   * Creates the handler.
   *
   * @param executor must provide a thread per task
   */
  public SnapshotCalls(
      NamedSnapshots snapshots,
      SnapshotCreation creation,
      SnapshotRestoration restoration,
      Executor executor) {
    this.snapshots = snapshots;
    this.creation = creation;
    this.restoration = restoration;
    this.executor = executor;
  }

  /** Creates a snapshot, and discards it if the caller leaves before it is complete. */
  public void create(CreateSnapshotRequest request, StreamObserver<CreateSnapshotResponse> call) {
    Context context = Context.current();
    PacedCall.run(
        call, executor, paced -> context.run(() -> creation.create(request, paced::sendProgress)));
  }

  public void list(StreamObserver<ListSnapshotsResponse> call) {
    Calls.respond(
        call,
        CompletableFuture.supplyAsync(
            () -> ListSnapshotsResponse.newBuilder().addAllSnapshots(snapshots.list()).build(),
            executor));
  }

  public void delete(DeleteSnapshotRequest request, StreamObserver<DeleteSnapshotResponse> call) {
    Calls.respond(
        call,
        CompletableFuture.supplyAsync(
            () -> {
              snapshots.delete(request.getName());
              return DeleteSnapshotResponse.getDefaultInstance();
            },
            executor));
  }

  public void restore(
      RestoreSnapshotRequest request, StreamObserver<RestoreSnapshotResponse> call) {
    PacedCall.run(call, executor, paced -> restoration.restore(request, paced::sendProgress));
  }

  /** Streams a snapshot in the portable format. */
  public void export(ExportSnapshotRequest request, StreamObserver<ExportSnapshotResponse> call) {
    PacedCall.run(call, executor, paced -> new SnapshotExport(snapshots).export(request, paced));
  }

  /** Imports a snapshot, requesting each block only after the previous one is stored. */
  public StreamObserver<ImportSnapshotRequest> importBlocks(
      StreamObserver<ImportSnapshotResponse> call) {
    ServerCallStreamObserver<ImportSnapshotResponse> caller =
        (ServerCallStreamObserver<ImportSnapshotResponse>) call;
    PacedCall<ImportSnapshotResponse> paced = new PacedCall<>(caller);
    SnapshotImport importer = new SnapshotImport(snapshots);
    // The caller can leave while a block is being stored.
    Executor inOrder = MoreExecutors.newSequentialExecutor(executor);
    caller.disableAutoRequest();
    caller.request(1);
    return new StreamObserver<>() {
      @Override
      public void onNext(ImportSnapshotRequest block) {
        inOrder.execute(() -> {
          try {
            paced.sendProgress(importer.receive(block));
            caller.request(1);
          } catch (RuntimeException e) {
            importer.abandon();
            paced.fail(e);
          }
        });
      }

      @Override
      public void onError(Throwable cause) {
        inOrder.execute(importer::abandon);
      }

      @Override
      public void onCompleted() {
        inOrder.execute(() -> {
          importer.abandon();
          paced.end();
        });
      }
    };
  }
}
