package org.tallyring.shardserver.disk;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.List;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The state in which too few bookies have more than their reserve free, so that increments stop.
 *
 * @param bookies the ids of those whose disks are full, sorted
 * @param space the disk that limits a write: the fullest of the roomiest ack quorum
 * @param room stays the same while the shortage lasts
 */
public record DiskShortage(List<String> bookies, DiskSpace space, SnapshotRoom room) {

  /** Whether work that no operator has requested may use the reserve. Deletions need the rest. */
  public boolean hasHalfOfReserve() {
    return space.freeBytes() > space.reserveBytes() / 2;
  }

  public String cause() {
    return (bookies.size() == 1
                ? "the disk of bookie %s is full"
                : "the disks of bookies %s are full")
            .formatted(String.join(", ", bookies))
        + (space.totalBytes() == 0 ? "" : " (" + space.describe(/* full= */ true) + ")");
  }

  /** Describes the shortage for the status, and whether deletions can end it. */
  public String describe() {
    long missing = room.missingBytes(space);
    return "increments are rejected: "
        + cause()
        + (missing == 0
            ? ""
            : ". Deletions cannot be erased until %d MiB more are free, or far more data is deleted"
                .formatted((missing >> 20) + 1));
  }

  /** The error for a write that would store more data. */
  public StatusRuntimeException error() {
    return Errors.of(
        Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_DISK_FULL,
        "cannot store more data: "
            + cause()
            + ". Free space on the disk, delete data or shorten a retention; see `tally usage`");
  }
}
