package org.tallyring.shardserver.rule;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.RuleState;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.Batches;

/** The checks of limits and drops, through outages, lags and restarts. */
class RuleCheckTest extends CheckedRanges {

  static List<ThresholdRule.Builder> drops() {
    return Stream.of(
            rule().setSpanMillis(5 * MINUTE).setBelow(1),
            rule().setWindow(Window.WINDOW_HOUR).setBelow(150),
            rule().setWindow(Window.WINDOW_HOUR).setBelowPercent(50),
            rule().setWindow(Window.WINDOW_HOUR).setBelowUsual(3))
        .flatMap(rule ->
            Stream.of(
                rule,
                rule.clone().setTotal(true),
                rule.clone().setKey(ByteString.copyFromUtf8("a"))))
        .toList();
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("drops")
  void aStopFiresOnceThroughARestartAndRecovers(ThresholdRule.Builder rule) {
    String name = rule.getTotal() ? "total" : "a";
    history("a");
    hit("a", 1, now - 2 * MINUTE);
    define(rule);
    run(HOUR, 0, "a");
    run(70 * MINUTE, 0);
    assertThat(alerts()).containsExactly(name + " 0");
    restartAfter(0);
    run(50 * MINUTE, 0);
    run(70 * MINUTE, 0, "a");
    assertThat(alerts()).containsExactly(name + " 0", name + " recovered");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("drops")
  void neitherOurOutageNorALaggingSourceIsADrop(ThresholdRule.Builder rule) {
    history("a");
    define(rule);
    run(10 * MINUTE, 0, "a");
    restartAfter(40 * MINUTE);
    run(20 * MINUTE, 0, "a");
    // The source falls behind at half speed, and then catches up.
    long position = now;
    for (int i = 0; i < 180; i++, position += TICK) {
      hit("a", 1, position);
      run(2 * TICK, 0);
    }
    for (; position < now; position += TICK) {
      hit("a", 1, position);
    }
    run(10 * MINUTE, 0, "a");
    assertThat(alerts()).isEmpty();
  }

  @Test
  void aSourceThatAlwaysLagsStillShowsADrop() {
    history("a", "bb");
    define(rule().setWindow(Window.WINDOW_HOUR).setBelow(100));
    now += 2 * HOUR;
    run(70 * MINUTE, 2 * HOUR, "a");
    assertThat(alerts()).containsExactly("bb 0");
  }

  @Test
  void aTotalFiresOncePerWindowAlsoForLateIncrements() {
    hit("a", 500, now - 9 * DAY);
    define(rule().setTotal(true).setWindow(Window.WINDOW_DAY).setLimit(100));
    for (String key : List.of("a", "bb", "a")) {
      hit(key, 60, now);
      hit(key, 70, now - 5 * DAY);
      run(MINUTE, 0);
      restartAfter(0);
    }
    assertThat(alerts()).containsExactly("total 140", "total 120");
    now += 2 * DAY;
    run(2 * MINUTE, 0);
    assertThat(alerts()).containsExactly("total 140", "total 120", "total recovered");
  }

  @Test
  void aBusySpanOfTheTotalIsOneIncident() {
    define(rule().setTotal(true).setSpanMillis(5 * MINUTE).setLimit(20));
    run(10 * MINUTE, 0, "a");
    run(20 * MINUTE, 0, "a", "bb");
    restartAfter(0);
    run(15 * MINUTE, 0, "a");
    assertThat(alerts()).containsExactly("total 21", "total recovered");
  }

  @Test
  void anUnusualTotalFiresBeforeItsHourEnds() {
    history("a");
    define(rule().setTotal(true).setWindow(Window.WINDOW_HOUR).setAboveUsual(5));
    run(5 * MINUTE, 0, "a");
    hit("bb", 985, now);
    check();
    assertThat(alerts()).containsExactly("total 1000");
    run(2 * HOUR, 0, "a");
    assertThat(alerts()).containsExactly("total 1000", "total recovered");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFirstKeyOfARangeIsUnusualUnlessTheWholeSiteIsNew(boolean established) {
    define(rule().setWindow(Window.WINDOW_HOUR).setLimit(100).setAboveUsual(5));
    if (established) {
      history("a");
    }
    hit("bb", 5_000, now);
    restartAfter(0);
    run(MINUTE, 0);
    run(MINUTE, 0, "bb");
    assertThat(alerts()).isEqualTo(established ? List.of("bb 5000") : List.of());
    assertThat(ranges[0].reads().rules().unresolved())
        .flatMap(RuleState::getIncidentsList)
        .extracting(Incident::getStatus)
        .isEqualTo(established ? List.of(Incident.Status.STATUS_OPEN) : List.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLimitOnKeysReportsItsRecoveryOnlyOnRequest(boolean requested) {
    ThresholdRule.Builder rule = rule().setWindow(Window.WINDOW_HOUR).setLimit(100);
    define(requested ? rule.setRecovery(true) : rule);
    run(2 * HOUR, 0, "a");
    run(70 * MINUTE, 0);
    assertThat(alerts())
        .isEqualTo(List.of("a 100", "a 100", "a recovered").subList(0, requested ? 3 : 2));
  }

  @Test
  void aDeletedKeyAndAChangedRuleLeaveNoIncident() {
    define(rule().setSpanMillis(MINUTE).setBelow(1));
    run(5 * MINUTE, 0, "a", "b");
    run(5 * MINUTE, 0);
    ThresholdRule rule = namespace.getRules(0);
    apply(
        ranges[1],
        JournalEntry.newBuilder()
            .setKeysDeleted(
                KeysDeleted.newBuilder()
                    .setNamespaceUid(Batches.UID)
                    .addKeys(ByteString.copyFromUtf8("a"))));
    assertThat(ranges[1].reads().rules().of(Batches.NAMESPACE, rule).getIncidentsList())
        .extracting(incident -> incident.getKey().toStringUtf8())
        .containsExactly("b");
    define(rule.toBuilder().setBelow(2));
    assertThat(ranges[1].reads().rules().of(Batches.NAMESPACE, rule).getIncidentsList()).isEmpty();
  }

  @Test
  void aRunningIncidentFiresANewRuleAndSurvivesOurOutage() {
    define(rule().setTotal(true).setSpanMillis(MINUTE).setLimit(1_000));
    run(10 * MINUTE, 0, "a");
    define(rule().setTotal(true).setSpanMillis(5 * MINUTE).setLimit(10));
    restartAfter(20 * MINUTE);
    run(20 * MINUTE, 0, "a");
    assertThat(alerts()).containsExactly("total 12");
  }

  @Test
  void stragglersDoNotHideAStop() {
    define(rule().setTotal(true).setSpanMillis(5 * MINUTE).setBelow(1));
    run(15 * MINUTE, 0, "a", "b", "c");
    for (int i = 0; i < 5; i++) {
      hit("a", 1, now - HOUR);
      run(2 * MINUTE, 0);
    }
    assertThat(alerts()).containsExactly("total 0");
  }

  @Test
  void aKeyThatStopsDuringAnImportFiresAfterIt() {
    define(rule().setSpanMillis(MINUTE).setBelow(1));
    run(5 * MINUTE, 0, "a");
    run(10 * MINUTE, 3 * DAY, "b");
    run(5 * MINUTE, 0);
    assertThat(alerts()).containsExactly("a 0");
  }
}
