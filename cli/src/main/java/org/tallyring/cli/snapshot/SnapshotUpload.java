package org.tallyring.cli.snapshot;

import com.google.protobuf.ByteString;
import java.io.IOException;
import org.tallyring.console.connection.Exchange;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.terminal.TaskProgress;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ImportSnapshotRequest;
import org.tallyring.proto.v1.ImportSnapshotResponse;

/** Sends a file's blocks to the cluster, which stores them as a snapshot. */
final class SnapshotUpload {

  private final Exchange<ImportSnapshotRequest, ImportSnapshotResponse> exchange;
  private final String name;
  private final SnapshotFile file;
  private final TaskProgress progress;
  private long sent;

  SnapshotUpload(
      ServerConnection connection, String name, SnapshotFile file, TaskProgress progress) {
    this.exchange =
        connection.exchange(
            responses -> AdminServiceGrpc.newStub(connection.channel()).importSnapshot(responses));
    this.name = name;
    this.file = file;
    this.progress = progress;
  }

  void run() throws IOException {
    file.forEach(this::send);
    exchange.end();
  }

  private void send(ByteString block) {
    sent++;
    exchange.ask(
        ImportSnapshotRequest.newBuilder()
            .setName(name)
            .setBlock(block)
            .setLast(sent == file.blocks())
            .build());
    progress.at(sent, file.blocks());
  }
}
