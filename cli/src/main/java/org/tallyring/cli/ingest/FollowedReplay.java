package org.tallyring.cli.ingest;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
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

  private final Path log;
  private final ReplayTarget target;
  private final Supplier<Replay> replays;
  private final Consumer<Replay.Totals> done;
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private final Thread thread = new Thread(this::run, "follow");

  /** What was read of the log, which a snapshot that is restored may know nothing of. */
  private final Set<String> begun = new HashSet<>();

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
    } catch (RuntimeException e) {
      end.completeExceptionally(e);
    }
  }

  /** Reads what is left of the log and what comes, until it has to be read again. */
  private void readOn() throws IOException {
    boolean counting = true;
    for (InputFile file : target.unfinished(RotatedFiles.of(log), begun)) {
      if (counting && !stopped) {
        counting = replay(file, () -> {});
      }
    }
    while (counting && !stopped) {
      AtomicBoolean givenUp = new AtomicBoolean();
      try (FollowedFile file = FollowedFile.open(log, () -> stopped || givenUp.get())) {
        if (file != null) {
          counting = replay(InputFile.growing(log.toString(), file), () -> givenUp.set(true));
          byte[] head = file.head();
          int length = LogPart.wholeLines(head);
          if (length > 0) {
            begun.add(LogPart.name(head, length));
          }
        }
      }
    }
  }

  /** Returns false if the counts were replaced, so that earlier lines may be missing in them. */
  private boolean replay(InputFile file, Runnable givenUp) {
    Replay replay = replays.get();
    replay.check(List.of(file));
    Replay.Totals totals = target.replay(replay, givenUp);
    done.accept(totals.replaced() ? totals.withoutFailure() : totals);
    if (totals.replaced()) {
      target
          .notes()
          .accept(log + ": a snapshot has replaced the counts; reading again what may be missing");
    } else if (totals.failure() != null) {
      throw CliException.failed(
          totals.failure() + "; started again, it goes on with the first line that does not count");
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
