package org.tallyring.shardserver.ownership.term;

import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.memory.InFlightBudget;
import org.tallyring.shardserver.quota.NamespaceQuota;
import org.tallyring.shardserver.quota.Quotas;

/** Applies backpressure to a shard's batches before they reach a loop. Thread-safe. */
public record WriteBudgets(InFlightBudget inFlight, Quotas quotas) {

  /**
   * Charges a batch to its namespace and to the shard until its response, or rejects it.
   *
   * @return the submission to respond to; null if it was rejected
   */
  @Nullable Submission charge(Submission submission) {
    int bytes = submission.bytes();
    NamespaceDefinition namespace = submission.namespace();
    NamespaceQuota quota = quotas.of(namespace);
    long namespaceBytes = quota.takeBytes(namespace.getLimits(), bytes);
    if (namespaceBytes == 0) {
      submission.respond(BatchResponses.tooManyBytes(namespace));
      return null;
    }
    int charge = bytes + InFlightBudget.BYTES_PER_BATCH;
    long namespaceCharge =
        namespaceBytes + quota.batchesInFlight() * InFlightBudget.BYTES_PER_BATCH;
    boolean shed = inFlight.mustShed(charge, namespaceCharge);
    if (shed || !inFlight.tryTake(charge, namespaceCharge)) {
      quota.giveBackBytes(bytes);
      submission.respond(shed ? BatchResponses.shed() : BatchResponses.overloaded());
      return null;
    }
    return submission.beforeResponse(() -> {
      inFlight.giveBack(charge);
      quota.giveBackBytes(bytes);
    });
  }
}
