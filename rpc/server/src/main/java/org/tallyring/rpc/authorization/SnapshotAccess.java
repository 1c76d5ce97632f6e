package org.tallyring.rpc.authorization;

import io.grpc.StatusRuntimeException;
import java.util.List;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.SnapshotInfo;

/**
 * Limits a namespace's admin to that namespace's snapshots. The server that authenticated the
 * caller applies it, because a shard sees a forwarded call as the aggregator's.
 */
public final class SnapshotAccess {
  private SnapshotAccess() {}

  /** Returns the snapshots that the caller may list. */
  public static List<SnapshotInfo> visibleTo(Caller caller, List<SnapshotInfo> snapshots) {
    return caller.may(Role.READ, Grant.EVERYWHERE)
        ? snapshots
        : snapshots.stream().filter(each -> caller.may(Role.ADMIN, each.getNamespace())).toList();
  }

  /**
   * Returns a {@link SnapshotReference} that can only match a snapshot that the caller may delete.
   *
   * @throws StatusRuntimeException if the caller names a namespace of which it is not an admin, or
   *     names none and is an admin of several
   */
  public static String deletableBy(Caller caller, String requested) {
    if (caller.may(Role.ADMIN, Grant.EVERYWHERE)) {
      return requested;
    }
    String namespace = SnapshotReference.parse(requested).namespace();
    if (namespace != null) {
      RequiredPermission.require(caller, Role.ADMIN, namespace);
      return requested;
    }
    List<String> own = caller.adminNamespaces();
    if (own.size() != 1) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_NAME,
          "name",
          requested,
          "NAMESPACE:NAME, with one of the namespaces " + String.join(", ", own));
    }
    return new SnapshotReference(own.get(0), requested).toString();
  }
}
