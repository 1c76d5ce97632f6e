package org.tallyring.shardserver.namespace;

import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.NameRules;

/** Rejects names that violate {@link NameRules}. */
public final class NameChecks {

  private NameChecks() {}

  public static void check(String field, String name) {
    String violation = NameRules.violation(field, name);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, field, violation);
    }
  }
}
