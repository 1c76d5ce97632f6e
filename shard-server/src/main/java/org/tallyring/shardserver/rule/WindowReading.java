package org.tallyring.shardserver.rule;

import com.google.protobuf.ByteString;
import java.util.OptionalLong;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.IncidentChange;
import org.tallyring.proto.internal.v1.RuleAlert;
import org.tallyring.topology.window.Interval;

/**
 * A count that a check has read.
 *
 * @param key empty for a total
 * @param usual empty unless the rule compares with it
 */
record WindowReading(ByteString key, Interval window, long count, OptionalLong usual) {

  WindowReading(ByteString key, Interval window, long count) {
    this(key, window, count, OptionalLong.empty());
  }

  /** Begins an incident. The rule fires unless that is too long ago, or is to be silent. */
  IncidentChange begin(RuleWindows windows, boolean silent) {
    RuleAlert.Builder alert = alert(windows);
    Incident.Builder incident =
        Incident.newBuilder()
            .setKey(key)
            .setStartMillis(window.startMillis())
            .setEndMillis(window.endMillis())
            .setCount(count);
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
    return usual.isEmpty() ? alert : alert.setUsualCount(usual.getAsLong());
  }
}
