package org.tallyring.cli.snapshot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.output.Console;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.internal.v1.PortableBlock;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.CreateSnapshotResponse;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.ExportSnapshotRequest;
import org.tallyring.proto.v1.ExportSnapshotResponse;
import org.tallyring.proto.v1.ListSnapshotsRequest;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.proto.v1.SnapshotInfo;

/**
 * Creates, exports, uploads and restores named snapshots, with progress bars on a terminal. A call
 * that the cluster rejects throws {@link ConnectorException}.
 */
public final class SnapshotClient {

  private final boolean showsProgress;
  private final ServerConnection connection;

  public SnapshotClient(Console console, ServerConnection connection) {
    this(console.terminal().err(), connection);
  }

  private SnapshotClient(boolean showsProgress, ServerConnection connection) {
    this.showsProgress = showsProgress;
    this.connection = connection;
  }

  /** Returns a client for several threads, whose progress bars would overwrite each other. */
  public SnapshotClient withoutProgress() {
    return new SnapshotClient(false, connection);
  }

  /** Takes a snapshot of a namespace. */
  public SnapshotInfo create(String name, String namespace) {
    CreateSnapshotRequest request =
        CreateSnapshotRequest.newBuilder().setName(name).setNamespace(namespace).build();
    CreateSnapshotResponse[] last = {CreateSnapshotResponse.getDefaultInstance()};
    try (TaskProgress progress = progress("snapshot")) {
      connection.read(
          () -> connection.adminStub().createSnapshot(request),
          response -> {
            progress.at(response.getRangesDone(), response.getRangesTotal());
            last[0] = response;
          });
    }
    return last[0].getSnapshot();
  }

  /** Returns all snapshots, including incomplete ones. */
  public List<SnapshotInfo> list() {
    return connection
        .admin(stub -> stub.listSnapshots(ListSnapshotsRequest.getDefaultInstance()))
        .getSnapshotsList();
  }

  /** Writes a snapshot to a new file, which exists only once it is complete. */
  public void export(String name, Path to) throws IOException {
    ExportSnapshotRequest request = ExportSnapshotRequest.newBuilder().setName(name).build();
    try (SnapshotFileWriter file = SnapshotFileWriter.create(to)) {
      try (TaskProgress progress = progress("export")) {
        connection.read(
            () -> connection.adminStub().exportSnapshot(request),
            response -> {
              write(file, response);
              progress.at(response.getPartsDone(), response.getPartsTotal());
            });
      }
      file.finish();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static void write(SnapshotFileWriter file, ExportSnapshotResponse response) {
    try {
      file.write(response.getBlock());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads a whole file and verifies its checksums. */
  public static SnapshotFile check(Path file) {
    try {
      return SnapshotFile.check(file);
    } catch (SnapshotFile.DamagedFileException e) {
      throw CliException.failed(String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw CliException.failed(file + ": " + reason(e), e);
    }
  }

  /** Stores a file as a snapshot unless an interrupted restore has done so; returns its name. */
  public String upload(SnapshotFile file, boolean withoutWebhooks) {
    String name = "file-%08x%s".formatted(file.crc32c(), withoutWebhooks ? "-no-webhooks" : "");
    PortableBlock header =
        PortableBlock.newBuilder().setHeader(file.header(withoutWebhooks)).build();
    long[] sent = {0};
    try {
      upload(
          name,
          upload ->
              file.forEach(block -> {
                upload.send(sent[0] == 0 ? header.toByteString() : block);
                upload.progress(++sent[0], file.blocks());
              }));
    } catch (IOException e) {
      throw CliException.failed(file.file() + ": " + reason(e), e);
    }
    return name;
  }

  /**
   * Stores blocks as a snapshot, unless an interrupted restore has done so.
   *
   * @param name must identify the content
   */
  public void upload(String name, SnapshotUpload.Source source) throws IOException {
    if (list().stream().anyMatch(stored -> stored.getName().equals(name) && stored.getComplete())) {
      return;
    }
    try (TaskProgress progress = progress("upload")) {
      new SnapshotUpload(connection, name, progress).run(source);
    }
  }

  /**
   * Restores a snapshot, and returns the last response.
   *
   * @param into empty for the namespace that the snapshot was taken of
   */
  public RestoreSnapshotResponse restore(String name, String into) {
    return restore(RestoreSnapshotRequest.newBuilder().setName(name).setNamespace(into).build());
  }

  /** Sends a restore request, and returns the last response. */
  public RestoreSnapshotResponse restore(RestoreSnapshotRequest request) {
    RestoreSnapshotResponse[] last = {RestoreSnapshotResponse.getDefaultInstance()};
    try (TaskProgress progress = progress("restore")) {
      connection.read(
          () -> connection.adminStub().restoreSnapshot(request),
          response -> {
            progress.at(response.getPartsDone(), response.getPartsTotal());
            last[0] = response;
          });
    }
    return last[0];
  }

  /** Deletes a snapshot. */
  public void delete(String name) {
    connection.admin(
        stub -> stub.deleteSnapshot(DeleteSnapshotRequest.newBuilder().setName(name).build()));
  }

  /** Describes why a file could not be read or written. */
  public static String reason(Exception e) {
    return e instanceof NoSuchFileException
        ? "no such file or directory"
        : e.getClass().getSimpleName() + " " + e.getMessage();
  }

  private TaskProgress progress(String task) {
    return TaskProgress.of(task, "", showsProgress, System.err);
  }
}
