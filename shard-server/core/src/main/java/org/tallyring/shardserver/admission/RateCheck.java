package org.tallyring.shardserver.admission;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.quota.Quotas;

/** Enforces a namespace's limit on increments per second. */
final class RateCheck implements Check {

  private final Quotas quotas;

  RateCheck(Quotas quotas) {
    this.quotas = quotas;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    return check(batch, batch.submission().batch().increments());
  }

  /** Rejects the batch unless the limit allows this many increments now. */
  @Nullable Verdict check(Candidate batch, long increments) {
    NamespaceDefinition namespace = batch.inEffect;
    long nanos = quotas.of(namespace).waitNanos(namespace.getLimits(), increments);
    return nanos == 0
        ? null
        : batch.respond(
            BatchResponses.busy(namespace, NamespaceLimit.MAX_RATE, Duration.ofNanos(nanos))
                .setNotDuplicate(true));
  }

  @Override
  public void admitted(Candidate batch) {
    quotas
        .of(batch.inEffect)
        .take(batch.inEffect.getLimits(), batch.submission().batch().increments());
  }
}
