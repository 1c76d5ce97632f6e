package org.tallyring.shardserver.coordination;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.tallyring.proto.error.Errors;

/** A compare-and-set failed on a version mismatch. The caller should read again and retry. */
public final class ConflictException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public ConflictException(String message) {
    super(message);
  }

  /** For {@code exceptionallyCompose}: continues after a conflict, and passes other failures on. */
  public static <T> Function<Throwable, CompletableFuture<T>> recover(
      Supplier<CompletableFuture<T>> next) {
    return failure ->
        Errors.unwrap(failure) instanceof ConflictException
            ? next.get()
            : CompletableFuture.failedFuture(failure);
  }
}
