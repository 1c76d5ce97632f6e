package org.tallyring.shardserver.admission;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.dryrun.DryRun;

/** Decodes a batch, and validates its rows and source parts. */
final class RowCheck implements Check {

  private final BatchValidator validator;
  private final DryRun dryRun;
  private final Check beforeRejection;

  RowCheck(BatchValidator validator, DryRun dryRun, Check beforeRejection) {
    this.validator = validator;
    this.dryRun = dryRun;
    this.beforeRejection = beforeRejection;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    BatchViolation violation =
        validator.validate(
            batch.accepted().getBatch(), batch.columns, batch.inEffect, batch.nowMillis);
    if (violation == null) {
      violation = dryRun.sourcesViolation(batch.inEffect, batch.columns);
    }

    if (violation == null) {
      return null;
    }
    Verdict instead = beforeRejection.check(batch);
    return instead == null ? batch.reject(violation) : instead;
  }
}
