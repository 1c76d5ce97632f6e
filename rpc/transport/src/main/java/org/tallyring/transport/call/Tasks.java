package org.tallyring.transport.call;

import io.grpc.protobuf.StatusProto;
import java.util.concurrent.CancellationException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;

/**
 * Runs the steps of asynchronous work so that no throwable is lost. A future stores the failure of
 * its callback where nothing reads it, and whatever waits for the next step would wait forever.
 */
public final class Tasks {

  private static final Logger log = LoggerFactory.getLogger(Tasks.class);

  private Tasks() {}

  /** Runs a step. If it throws, logs that and calls a handler, which ends or resumes the work. */
  public static void run(Runnable step, Consumer<Throwable> onFailure) {
    try {
      step.run();
    } catch (RuntimeException | Error failure) {
      logIfUnexpected(failure);
      onFailure.accept(failure);
    }
  }

  /** Wraps a future's callback in {@link #run}. */
  public static <T extends @Nullable Object> BiConsumer<T, @Nullable Throwable> guarded(
      BiConsumer<T, @Nullable Throwable> callback, Consumer<Throwable> onFailure) {
    return (result, failure) -> run(() -> callback.accept(result, failure), onFailure);
  }

  /** Logs a failure, unless it is an API error or comes from a cancellation or a shutdown. */
  public static void logIfUnexpected(Throwable failure) {
    Throwable cause = Errors.unwrap(failure);
    if (StatusProto.fromThrowable(cause) == null
        && !(cause instanceof CancellationException
            || cause instanceof RejectedExecutionException)) {
      log.error("A task failed unexpectedly; please report this bug", cause);
    }
  }
}
