package org.tallyring.shardserver.admission;

import com.google.common.collect.Iterables;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.clock.ShardClock.Reading;
import org.tallyring.shardserver.engine.Prefetch;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.quota.Quotas;

/** A batch that is being checked, or is admitted and in flight. */
final class Candidate {

  private final Submission submission;
  private final AcceptedBatch accepted;

  /** The definition that the batch is journaled under. */
  final NamespaceDefinition namespace;

  /** The definition under which the batch will be applied, which may be a newer one. */
  final NamespaceDefinition inEffect;

  /** The owner's clock. The acceptance time is later if the journal's time is. */
  final long nowMillis;

  final Prefetch prefetch;

  /** The rows, once {@link RowCheck} has passed. The next candidate overwrites them. */
  final BatchColumns columns;

  Candidate(
      Submission submission,
      PendingDefinitions definitions,
      long nowMillis,
      Reading acceptance,
      Prefetch prefetch,
      BatchColumns columns) {
    this.submission = submission;
    this.namespace = submission.namespace();
    this.inEffect = definitions.inEffect(namespace);
    this.nowMillis = nowMillis;
    this.prefetch = prefetch;
    this.columns = columns;
    this.accepted =
        AcceptedBatch.newBuilder()
            .setSessionId(submission.sessionId())
            .setNamespaceUid(namespace.getUid())
            .setAcceptedAtMillis(acceptance.millis())
            .setUnconfirmedMillis(acceptance.unconfirmedMillis())
            .setAgeMillis(submission.batch().ageMillis())
            .setAgesPlainRows(submission.batch().ageMillis() != 0)
            .addAllMetricVersions(CountedRow.metricVersions(inEffect, submission.batch().metrics()))
            .setBatch(submission.batch().bytes())
            .build();
  }

  Submission submission() {
    return submission;
  }

  /** The batch as it is journaled. */
  AcceptedBatch accepted() {
    return accepted;
  }

  /** Ends the admission with a response. */
  Verdict respond(RecordStreamResponse.Builder response) {
    submission.respond(response);
    return new Verdict.Handled();
  }

  Verdict reject(BatchViolation violation) {
    return respond(BatchResponses.invalid(violation));
  }

  /** Whether a metric of the batch has its {@code when_full} swap ahead. */
  boolean swapsWhenFull() {
    return Iterables.any(inEffect.getMetricsList(), this::swapsWhenFull);
  }

  private boolean swapsWhenFull(MetricDefinition metric) {
    return Namespaces.swapsWhenFull(metric)
        && submission.batch().metrics().contains(metric.getName());
  }

  /** Requests those swaps, and makes the producer retry. */
  Verdict awaitSwaps(Quotas quotas, DryRun dryRun) {
    int keyBytes = dryRun.meanKeyLength(namespace.getUid(), columns);
    inEffect.getMetricsList().stream()
        .filter(this::swapsWhenFull)
        .forEach(metric -> quotas.requestSwap(inEffect, metric.getName(), keyBytes));
    return respond(BatchResponses.swapping());
  }
}
