package org.tallyring.shardserver.rule;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.IncidentChange;
import org.tallyring.proto.internal.v1.RuleAlert;
import org.tallyring.query.usual.Usual;
import org.tallyring.topology.window.Interval;

/**
 * A count that a check has read.
 *
 * @param key empty for a total
 * @param usual null unless the rule compares with it
 */
record Reading(ByteString key, Interval window, long count, @Nullable Usual usual) {

  /** Begins an incident. The rule fires unless that is too long ago, or is to be silent. */
  IncidentChange begin(RuleWindows windows, boolean silent) {
    RuleAlert.Builder alert = alert(windows);
    Incident.Builder incident =
        Incident.newBuilder()
            .setKey(key)
            .setStartMillis(window.startMillis())
            .setEndMillis(window.endMillis());
    return silent || isTooOld(windows)
        ? IncidentChange.newBuilder()
            .setAdded(incident.setStatus(Incident.Status.STATUS_CLOSED))
            .build()
        : IncidentChange.newBuilder().setAdded(incident).setAlert(alert).build();
  }

  /** A window's age counts from when it became final. */
  boolean isTooOld(RuleWindows windows) {
    return Rules.isTooOld(
        windows.rule(), window.endMillis(), windows.nowMillis() - windows.delayMillis());
  }

  /** Ends an incident, and reports the recovery if that is due. */
  IncidentChange.Builder end(RuleWindows windows, Incident incident) {
    IncidentChange.Builder change = IncidentChange.newBuilder().setRemoved(incident);
    return incident.getStatus() == Incident.Status.STATUS_OPEN
            && Rules.reportsRecovery(windows.rule())
        ? change.setAlert(alert(windows).setRecovered(true))
        : change;
  }

  private RuleAlert.Builder alert(RuleWindows windows) {
    RuleAlert.Builder alert =
        RuleAlert.newBuilder()
            .setKey(key)
            .setStartMillis(window.startMillis())
            .setEndMillis(window.endMillis())
            .setCount(count)
            .setEventTimeMillis(Math.min(windows.nowMillis(), window.endMillis() - 1));
    return usual == null ? alert : alert.setUsualCount(usual.expected());
  }
}
