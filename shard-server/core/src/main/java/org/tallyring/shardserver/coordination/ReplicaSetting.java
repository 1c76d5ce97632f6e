package org.tallyring.shardserver.coordination;

import io.grpc.Status.Code;
import java.util.List;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Decides the most replicas that a cluster gives a ledger. The setting only rises, because stored
 * ledgers never lose replicas, and so a shard's configuration and a command cannot conflict. Pure.
 */
public final class ReplicaSetting {

  public static final int DEFAULT = 3;
  public static final int RAISED = 5;

  /** The valid values, for messages. */
  public static final String CHOICES = DEFAULT + " or " + RAISED;

  private ReplicaSetting() {}

  public static boolean isValid(int replicas) {
    return replicas == DEFAULT || replicas == RAISED;
  }

  public static int of(Maintenance stored) {
    return Math.max(DEFAULT, stored.getReplicas());
  }

  /** The ack quorum under a setting, and so the writable bookies that a write needs. */
  public static int acks(int replicas) {
    return replicas / 2 + 1;
  }

  /** The replica count when all registered bookies are writable. */
  public static int targetReplicas(int registered, int setting) {
    if (setting > DEFAULT) {
      return setting;
    }
    return registered >= 4 ? 3 : Math.min(2, Math.max(1, registered));
  }

  /** Changes the setting of a running cluster, which must be able to write all replicas. */
  public static Maintenance raised(Maintenance stored, int replicas, List<Bookie> bookies) {
    Maintenance raised = raised(stored, replicas);
    long writable =
        bookies.stream().filter(b -> b.getState() == BookieState.BOOKIE_STATE_WRITABLE).count();
    if (replicas > of(stored) && writable < replicas) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_TOO_FEW_BOOKIES,
          "%s replicas need as many writable bookies, but the cluster has %s. Start or add nodes, then retry"
              .formatted(replicas, writable));
    }
    return raised;
  }

  /** Changes the setting of a new cluster, whose bookies may not have started yet. */
  public static Maintenance raised(Maintenance stored, int replicas) {
    if (!isValid(replicas) || replicas < of(stored)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "replicas",
          Integer.toUnsignedString(replicas),
          of(stored) == DEFAULT ? CHOICES : of(stored) + ", which cannot be lowered");
    }
    if (replicas == of(stored)) {
      return stored;
    }
    return stored.toBuilder().setReplicas(replicas).build();
  }
}
