package org.tallyring.shardserver.journal;

import io.grpc.Status.Code;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.disk.DiskSpace;

/**
 * The cluster's bookies, live or not. A bookie stays registered from its first start until it is
 * removed. Thread-safe.
 */
public interface RegisteredBookies {

  /** For journals that are not stored on bookies. */
  RegisteredBookies NONE =
      new RegisteredBookies() {
        @Override
        public CompletableFuture<List<Bookie>> list() {
          return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public CompletableFuture<Integer> remove(String id, boolean replace) {
          return CompletableFuture.failedFuture(unknown(id, List.of()));
        }

        @Override
        public long changes() {
          return 0;
        }

        @Override
        public StoredReplicas countReplicas() {
          return StoredReplicas.getDefaultInstance();
        }

        @Override
        public void addReplicas(long bytesPerSecond, BooleanSupplier proceed) {}
      };

  /** Lists them by id. */
  CompletableFuture<List<Bookie>> list();

  /** Queries the disk space of listed bookies. Never fails, and omits those that do not respond. */
  default CompletableFuture<Map<String, DiskSpace>> disks(List<Bookie> bookies) {
    return CompletableFuture.completedFuture(Map.of());
  }

  /**
   * Decommissions a stopped bookie once its data is re-replicated. Completes with the number of
   * ledgers that still reference it; 0 means that it was removed. Safe to retry.
   *
   * <p>Fails with BOOKIE_NOT_FOUND if it is not registered, and with BOOKIE_IS_LIVE if it is
   * running.
   *
   * @param replace whether an empty disk under this id will copy the data instead
   */
  CompletableFuture<Integer> remove(String id, boolean replace);

  /**
   * Lets a bookie continue without the entries that it cannot repair. Completes with the problem
   * that it reported; if that is empty, nothing has changed.
   */
  default CompletableFuture<String> acceptLoss(String id) {
    return CompletableFuture.failedFuture(unknown(id, List.of()));
  }

  /** A number that rises when a bookie becomes writable, stops being so, or is removed. */
  long changes();

  /** Counts the replicas of all stored ledgers. Blocks while it reads the metadata of each. */
  StoredReplicas countReplicas() throws InterruptedException;

  /**
   * Copies closed ledgers to further bookies, until each has as many replicas in as many zones as a
   * new one. Blocks. Ends early if the bookies change or {@code proceed} returns false.
   */
  void addReplicas(long bytesPerSecond, BooleanSupplier proceed) throws InterruptedException;

  /** The error for an unregistered bookie. */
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
