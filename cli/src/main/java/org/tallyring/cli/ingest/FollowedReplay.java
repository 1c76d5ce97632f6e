package org.tallyring.cli.ingest;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.tallyring.cli.console.CliException;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.InputFile;
import org.tallyring.files.Replay;
import org.tallyring.files.ReplayTarget;
import org.tallyring.files.follow.FollowedFile;
import org.tallyring.files.follow.LogPart;
import org.tallyring.files.follow.RotatedFiles;
import org.tallyring.mapping.MappingException;

/**
 * Imports a live log until it is closed: first the unread part of its rotated files, then the
 * current file as it grows, then its successor after each rotation.
 */
final class FollowedReplay implements AutoCloseable {

  /** A file that was modified this recently may still be being compressed. */
  private static final Duration IN_PROGRESS = Duration.ofSeconds(10);

  private final Path log;
  private final ReplayTarget target;
  private final Supplier<Replay> replays;
  private final Consumer<Replay.Totals> onFileDone;
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private final Thread thread = new Thread(this::run, "follow");

  /** The log parts whose import has begun. A restored snapshot may not have their positions. */
  private final Set<String> begunParts = new HashSet<>();

  /** The rotated files that were read to their ends, or that predate the source. */
  private final Set<RotatedFiles.Version> finished = new HashSet<>();

  /** Whether the initial catch-up is complete. All files rotated after it belong to the source. */
  private boolean started;

  private volatile boolean stopped;

  /**
   * Starts the import on a new thread.
   *
   * @param replays creates a replay for each file
   * @param onFileDone receives the totals of each file
   */
  FollowedReplay(
      Path log, ReplayTarget target, Supplier<Replay> replays, Consumer<Replay.Totals> onFileDone) {
    this.log = log;
    this.target = target;
    this.replays = replays;
    this.onFileDone = onFileDone;
    thread.start();
  }

  /** Completes when the import has stopped, exceptionally if it has failed. */
  CompletableFuture<Void> end() {
    return end;
  }

  private void run() {
    try {
      while (!stopped) {
        readUntilRotation();
      }
      end.complete(null);
    } catch (IOException e) {
      end.completeExceptionally(
          CliException.failed("cannot read " + log + ": " + e.getMessage(), e));
    } catch (RuntimeException | Error e) {
      end.completeExceptionally(e);
    }
  }

  /**
   * Reads what is left of the rotated files, then the log until it is rotated. With copytruncate,
   * the last lines before a rotation exist only in the copy.
   */
  private void readUntilRotation() throws IOException {
    Map<RotatedFiles.Version, Path> rotated = RotatedFiles.of(log);
    if (!catchUp(rotated)) {
      return;
    }
    AtomicBoolean aborted = new AtomicBoolean();
    try (FollowedFile file =
        FollowedFile.open(log, () -> stopped || aborted.get(), this::hasUnfinishedFiles)) {
      if (file != null) {
        replay(InputFile.growing(log.toString(), file), () -> aborted.set(true));
        byte[] head = file.head();
        int length = LogPart.wholeLines(head);
        if (length > 0) {
          begunParts.add(LogPart.name(head, length));
        }
      }
    }
  }

  /** Imports the unfinished rotated files. Returns false if a restore replaced the counts. */
  private boolean catchUp(Map<RotatedFiles.Version, Path> rotated) throws IOException {
    finished.retainAll(rotated.keySet());
    try {
      Path first = started ? null : target.firstStarted(List.copyOf(rotated.values()), begunParts);
      boolean belongsToSource = started;
      for (Map.Entry<RotatedFiles.Version, Path> file : rotated.entrySet()) {
        belongsToSource |= file.getValue().equals(first);
        if (belongsToSource && !stopped && !finished.contains(file.getKey())) {
          if (!replay(
              InputFile.of(file.getValue().toString(), InputStream.nullInputStream()), () -> {})) {
            return false;
          }
          // If a rotation renamed the files meanwhile, the path may have named another file.
          if (!RotatedFiles.of(log).equals(rotated)) {
            return true;
          }
        }
        finished.add(file.getKey());
      }
      started = true;
    } catch (CliException | ConnectorException | MappingException failure) {
      if (!isRotating(rotated)) {
        throw failure;
      }
    }
    return true;
  }

  private boolean isRotating(Map<RotatedFiles.Version, Path> listed) throws IOException {
    Instant recently = Instant.now().minus(IN_PROGRESS);
    return !RotatedFiles.of(log).equals(listed)
        || listed.keySet().stream().anyMatch(file -> file.modified().toInstant().isAfter(recently));
  }

  private boolean hasUnfinishedFiles() {
    try {
      return !finished.containsAll(RotatedFiles.of(log).keySet());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns false if a restore replaced the counts, which may then lack earlier lines. */
  private boolean replay(InputFile file, Runnable aborted) {
    Replay replay = replays.get();
    replay.check(List.of(file));
    Replay.Totals totals = target.replay(replay, aborted);
    onFileDone.accept(totals.replaced() ? totals.withoutFailure() : totals);
    if (totals.replaced()) {
      finished.clear();
      started = false;
      target
          .notes()
          .accept(log + ": a snapshot has replaced the counts; reading again what may be missing");
    } else if (totals.failure() != null) {
      throw CliException.failed(
          totals.failure() + "; run the command again to resume at the first uncounted line");
    }
    return !totals.replaced();
  }

  /** Stops reading, and waits until the lines that were read are counted. */
  @Override
  public void close() throws InterruptedException {
    stopped = true;
    thread.join();
  }
}
