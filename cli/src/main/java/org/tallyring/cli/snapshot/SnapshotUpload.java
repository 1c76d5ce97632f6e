package org.tallyring.cli.snapshot;

import com.google.protobuf.ByteString;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.connection.Exchange;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ImportSnapshotRequest;
import org.tallyring.proto.v1.ImportSnapshotResponse;

/**
 * Sends the blocks of a portable snapshot to the cluster, which stores them as a named snapshot.
 */
public final class SnapshotUpload {

  /** Produces the blocks. */
  @FunctionalInterface
  public interface Source {
    void sendTo(SnapshotUpload upload) throws IOException;
  }

  private final Exchange<ImportSnapshotRequest, ImportSnapshotResponse> exchange;
  private final String name;
  private final TaskProgress progress;

  /** Held back, because the last block must be marked. */
  private @Nullable ByteString pending;

  SnapshotUpload(ServerConnection connection, String name, TaskProgress progress) {
    this.exchange = connection.exchange(AdminServiceGrpc.getImportSnapshotMethod());
    this.name = name;
    this.progress = progress;
  }

  void run(Source source) throws IOException {
    source.sendTo(this);
    sendPending(/* last= */ true);
    exchange.end();
  }

  /** Sends the next block. */
  public void send(ByteString block) {
    sendPending(/* last= */ false);
    pending = block;
  }

  /** Updates the progress bar. */
  public void progress(long done, long total) {
    progress.at(done, total);
  }

  private void sendPending(boolean last) {
    if (pending != null) {
      exchange.ask(
          ImportSnapshotRequest.newBuilder().setName(name).setBlock(pending).setLast(last).build());
    }
  }
}
