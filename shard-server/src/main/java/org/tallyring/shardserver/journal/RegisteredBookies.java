package org.tallyring.shardserver.journal;

import io.grpc.Status.Code;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The bookies that the cluster knows, those included that have gone: one that was started once
 * counts until it is removed. Thread-safe.
 */
public interface RegisteredBookies {

  /** Those of journals that are kept elsewhere. */
  RegisteredBookies NONE =
      new RegisteredBookies() {
        @Override
        public CompletableFuture<List<Bookie>> list() {
          return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public CompletableFuture<Integer> remove(String id) {
          return CompletableFuture.failedFuture(unknown(id, List.of()));
        }
      };

  /** Lists them by id. */
  CompletableFuture<List<Bookie>> list();

  /**
   * Forgets a bookie that has gone, if the others have copies of all that it kept. Completes with
   * the number of ledgers that still name it; with 0 it is forgotten. May be repeated.
   *
   * <p>Fails with BOOKIE_NOT_FOUND if the cluster does not know it, with BOOKIE_IS_LIVE if it runs.
   */
  CompletableFuture<Integer> remove(String id);

  /** The failure for a bookie that is none of the known ones. */
  static RuntimeException unknown(String id, Collection<String> known) {
    return Errors.of(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_BOOKIE_NOT_FOUND,
        "bookie "
            + id
            + " is not registered. "
            + (known.isEmpty() ? "The cluster has no bookies" : "Registered bookies: " + known));
  }
}
