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
import org.tallyring.console.failure.CliException;
import org.tallyring.files.InputFile;
import org.tallyring.files.Replay;
import org.tallyring.files.ReplayTarget;
import org.tallyring.files.follow.FollowedFile;
import org.tallyring.files.follow.LogPart;
import org.tallyring.files.follow.RotatedFiles;

/**
 * Replays a log while it is written: first what was left of its earlier files, then the file itself
 * as it grows, then the one that takes its place, until this is closed.
 */
final class FollowedReplay implements AutoCloseable {

  /** A file that was modified this recently may still be being compressed. */
  private static final Duration IN_PROGRESS = Duration.ofSeconds(10);

  private final Path log;
  private final ReplayTarget target;
  private final Supplier<Replay> replays;
  private final Consumer<Replay.Totals> done;
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private final Thread thread = new Thread(this::run, "follow");

  /** What was read of the log, which a snapshot that is restored may know nothing of. */
  private final Set<String> begun = new HashSet<>();

  /** The rotated files that were read to their ends, or that predate the source. */
  private final Set<RotatedFiles.Version> finished = new HashSet<>();

  /** Whether the files from before the start are dealt with. Any others belong to the source. */
  private boolean started;

  private volatile boolean stopped;

  /**
   * Begins.
   *
   * @param replays makes a replay for each file
   * @param done told what became of each
   */
  FollowedReplay(
      Path log, ReplayTarget target, Supplier<Replay> replays, Consumer<Replay.Totals> done) {
    this.log = log;
    this.target = target;
    this.replays = replays;
    this.done = done;
    thread.start();
  }

  /** Completes when there is no more to do; exceptionally with what went wrong. */
  CompletableFuture<Void> end() {
    return end;
  }

  private void run() {
    try {
      while (!stopped) {
        readOn();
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
  private void readOn() throws IOException {
    Map<RotatedFiles.Version, Path> rotated = RotatedFiles.of(log);
    if (!catchUp(rotated)) {
      return;
    }
    AtomicBoolean givenUp = new AtomicBoolean();
    try (FollowedFile file =
        FollowedFile.open(log, () -> stopped || givenUp.get(), this::hasUnfinishedFiles)) {
      if (file != null) {
        replay(InputFile.growing(log.toString(), file), () -> givenUp.set(true));
        byte[] head = file.head();
        int length = LogPart.wholeLines(head);
        if (length > 0) {
          begun.add(LogPart.name(head, length));
        }
      }
    }
  }

  /** Returns false if the counts were replaced meanwhile. */
  private boolean catchUp(Map<RotatedFiles.Version, Path> rotated) throws IOException {
    finished.retainAll(rotated.keySet());
    try {
      Path first = started ? null : target.firstBegun(List.copyOf(rotated.values()), begun);
      boolean ofSource = started;
      for (Map.Entry<RotatedFiles.Version, Path> file : rotated.entrySet()) {
        ofSource |= file.getValue().equals(first);
        if (ofSource && !stopped && !finished.contains(file.getKey())) {
          if (!replay(
              InputFile.of(file.getValue().toString(), InputStream.nullInputStream()), () -> {})) {
            return false;
          }
          // If a rotation renamed the files meanwhile, this may have been another one.
          if (!RotatedFiles.of(log).equals(rotated)) {
            return true;
          }
        }
        finished.add(file.getKey());
      }
      started = true;
    } catch (CliException failure) {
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

  /** Returns false if the counts were replaced, so that earlier lines may be missing in them. */
  private boolean replay(InputFile file, Runnable givenUp) {
    Replay replay = replays.get();
    replay.check(List.of(file));
    Replay.Totals totals = target.replay(replay, givenUp);
    done.accept(totals.replaced() ? totals.withoutFailure() : totals);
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

  /** Waits until what was read counts. */
  @Override
  public void close() throws InterruptedException {
    stopped = true;
    thread.join();
  }
}
