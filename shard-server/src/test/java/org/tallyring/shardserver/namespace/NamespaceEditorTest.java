package org.tallyring.shardserver.namespace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.topology.window.Calendar;

class NamespaceEditorTest {

  private static final long HOUR = 3_600_000;

  private final MapStore store = new MapStore();
  private final NamespaceEditor editor = new NamespaceEditor(store, store.stored::size);

  private static NamespaceDefinition.Builder shop() {
    return NamespaceDefinition.newBuilder().setName("shop");
  }

  private NamespaceDefinition swap(MetricDefinition metric) {
    return editor.swapMetric(
        SwapMetricRequest.newBuilder()
            .setNamespace("shop")
            .setMetric(metric)
            .setDiscardCounts(true)
            .build());
  }

  @Test
  void everyStoredChangeRaisesTheRevision() {
    NamespaceDefinition created = editor.create(shop().setRevision(9).setUid(9).build());
    MetricDefinition views = MetricDefinition.newBuilder().setName("views").build();
    NamespaceDefinition changed = editor.addMetric("shop", views);

    assertThat(created.getRevision()).isEqualTo(1);
    assertThat(created.getUid()).isNotEqualTo(9);
    assertThat(changed.getRevision()).isEqualTo(2);
    assertThat(editor.addMetric("shop", views)).isEqualTo(changed);
  }

  @Test
  void createIsIdempotent() {
    NamespaceDefinition created = editor.create(shop().build());

    assertThat(editor.create(shop().build())).isEqualTo(created);
  }

  @Test
  void createIgnoresLaterAdditionsButRejectsDifferences() {
    NamespaceDefinition.Builder wanted = shop().addMetrics(metric("b")).addMetrics(metric("a"));
    NamespaceDefinition created = editor.create(wanted.build());
    NamespaceDefinition grown =
        created.toBuilder()
            .addMetrics(metric("views", "country"))
            .addRules(ThresholdRule.newBuilder().setName("busy").setMetric("a").setLimit(5))
            .addWebhooks(Webhook.newBuilder().setName("pager"))
            .build();
    store.compareAndSet(store.read("shop").join().version(), grown).join();

    assertThat(editor.create(wanted.build())).isEqualTo(grown);
    assertThat(editor.create(shop().addMetrics(metric("views")).build())).isEqualTo(grown);
    assertThatThrownBy(() -> editor.create(wanted.clone().addMetrics(metric("carts")).build()))
        .hasMessageContaining("namespace shop already exists without the metric carts.");
    assertThatThrownBy(() -> editor.create(shop().addMetrics(metric("views", "device")).build()))
        .hasMessageContaining("metric views already exists with the labels country.");
    assertThatThrownBy(() -> editor.create(wanted.clone().setLatenessMillis(5).build()))
        .hasMessageContaining("namespace shop already exists with another definition.");
  }

  @Test
  void limitsAreSetIndividuallyAndIgnoredByCreate() {
    editor.create(shop().build());
    editor.setLimits("shop", limits().setMaxRate(5).setMaxMetrics(1).build(), List.of());
    NamespaceDefinition limited =
        editor.setLimits("shop", limits().setMaxKeys(7).build(), List.of("max_rate"));

    assertThat(limited.getLimits()).isEqualTo(limits().setMaxKeys(7).setMaxMetrics(1).build());
    // A service that creates its namespace at startup does not know the limits.
    assertThat(editor.create(shop().build())).isEqualTo(limited);
    MetricDefinition views = MetricDefinition.newBuilder().setName("views").build();
    assertThatThrownBy(() -> editor.addMetric("shop", views))
        .hasMessageContaining(
            "namespace shop would have 2 metrics, but its limit is 1."
                + " Delete a metric, or raise max_metrics");

    NamespaceDefinition free =
        editor.setLimits("shop", limits().build(), List.of("max_keys", "max_metrics"));
    assertThat(free.hasLimits()).isFalse();
  }

  @Test
  void aSwapToAHorizonNeedsSmallBuckets() {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("clicks");
    metric.getFixedWindowBuilder().setHorizonMillis(HOUR);
    editor.create(shop().build());

    assertThat(swap(metric.build()).getMetrics(0)).isEqualTo(metric.build());
    metric.getFixedWindowBuilder().setBucketMillis(HOUR);
    assertThatThrownBy(() -> swap(metric.build())).hasMessageContaining("a bucket of at most 5m");
  }

  private static NamespaceDefinition shopIn(String zone) {
    return shop().setTimeZone(TimeZone.newBuilder().setName(zone)).build();
  }

  @Test
  void aNamespaceKeepsItsTimeZoneRules() {
    NamespaceDefinition created = editor.create(shopIn("Asia/Kolkata"));
    Calendar calendar = Namespaces.calendar(created);

    assertThat(calendar.text(1_790_000_000_000L)).isEqualTo("2026-09-21T19:43:20+05:30");
    assertThat(created.getTimeZone().getChangeSecondsCount()).isPositive();
    // A change in the zone's rules does not make the definitions differ.
    NamespaceDefinition older =
        created.toBuilder()
            .setTimeZone(created.getTimeZone().toBuilder().setOffsetSeconds(0, 1))
            .build();
    store.compareAndSet(store.read("shop").join().version(), older).join();
    assertThat(editor.create(shopIn("Asia/Kolkata"))).isEqualTo(older);
    assertThat(editor.create(shop().build())).isEqualTo(older);

    assertThatThrownBy(() -> editor.create(shopIn("Europe/Berlin")))
        .hasMessageContaining(
            "namespace shop already exists with time zone Asia/Kolkata, which cannot be changed to"
                + " Europe/Berlin. Use another name");
    assertThat(store.read("shop").join().value()).isEqualTo(older);
  }

  @Test
  void rejectsAnUnknownTimeZone() {
    for (String name : List.of("Mars/Base", "", "+05:30")) {
      assertThatThrownBy(() -> editor.create(shopIn(name)))
          .hasMessageContaining("time_zone: " + name + " (expected: ");
    }
  }

  private static MetricDefinition.Builder metric(String name, String... labels) {
    return MetricDefinition.newBuilder().setName(name).addAllLabels(List.of(labels));
  }

  @Test
  void aMetricKeepsItsLabels() {
    editor.create(shop().build());
    MetricDefinition views = metric("views", "country", "device").build();
    NamespaceDefinition created = editor.addMetric("shop", views);

    assertThat(editor.addMetric("shop", metric("views").build())).isEqualTo(created);
    assertThat(editor.addMetric("shop", metric("views", "country").build()))
        .as("as a service asks that predates the second label")
        .isEqualTo(created);
    assertThatThrownBy(() -> editor.addMetric("shop", metric("views", "device").build()))
        .hasMessageContaining("metric views already exists with the labels country, device.");
    MetricDefinition.Builder finer = metric("views");
    finer.getFixedWindowBuilder().setBucketMillis(10_000);
    assertThat(swap(finer.build()).getMetrics(1).getLabelsList())
        .containsExactly("country", "device");
    MetricDefinition.Builder users = metric("views");
    users.getDistinctBuilder();
    assertThatThrownBy(() -> swap(users.build()))
        .hasMessageContaining(
            "views has labels and cannot be swapped from fixed_window to distinct");
    assertThatThrownBy(() -> editor.addMetric("shop", metric("device").build()))
        .hasMessageContaining("labels: device is a metric (expected: a name that no metric");
  }

  @Test
  void aDistinctMetricWithLabelsCannotBeSwapped() {
    editor.create(shop().build());
    MetricDefinition.Builder people = metric("people", "country");
    people.getDistinctBuilder();
    editor.addMetric("shop", people.build());
    MetricDefinition.Builder events = metric("people");
    events.getFixedWindowBuilder();
    assertThatThrownBy(() -> swap(events.build()))
        .hasMessageContaining("cannot be swapped from distinct to fixed_window");
  }

  @Test
  void aSwapKeepsTheScaleAndTheMinimum() {
    editor.create(shop().addMetrics(metric("credit").setScale(2).setMinimum(-500)).build());
    MetricDefinition.Builder finer = metric("credit");
    finer.getFixedWindowBuilder().setBucketMillis(10_000);
    MetricDefinition.Builder sliding = metric("credit");
    sliding.getSlidingWindowBuilder().setHorizonMillis(HOUR);

    assertThat(swap(finer.build()).getMetrics(0))
        .isEqualTo(finer.setScale(2).setMinimum(-500).build());
    assertThatThrownBy(() -> swap(sliding.build()))
        .hasMessageContaining(
            "strategy: sliding_window (expected: fixed_window, because credit has a minimum)");
    assertThatThrownBy(() -> editor.addMetric("shop", metric("credit").setScale(3).build()))
        .hasMessageContaining("metric credit exists with scale 2");
    assertThatThrownBy(
            () -> editor.addMetric("shop", metric("credit").setScale(2).setMinimum(0).build()))
        .hasMessageContaining("metric credit exists with minimum -5.00");
  }

  @Test
  void rejectsAnInvalidScaleOrMinimum() {
    MetricDefinition.Builder morris = metric("m").setScale(2);
    morris.getMorrisBuilder();

    Map.of(
            morris.build(),
                "strategy: morris (expected: fixed_window, sliding_window, max, min or last,",
            metric("m").setScale(7).build(), "scale: 7 (expected: 0 to 6)",
            metric("m").setMinimum(1).build(), "minimum: 1 (expected: at most 0,")
        .forEach((metric, message) ->
            assertThatThrownBy(() -> editor.create(shop().addMetrics(metric).build()))
                .hasMessageContaining(message));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,b,c,d,e", "a,a", "A", "clicks"})
  void rejectsInvalidLabels(String labels) {
    editor.create(shop().build());

    assertThatThrownBy(() -> editor.addMetric("shop", metric("views", labels.split(",")).build()))
        .satisfies(error ->
            assertThat(Errors.reasonOf(Errors.unwrap(error)))
                .isEqualTo(ErrorReason.ERROR_REASON_BAD_LABEL));
  }

  private static NamespaceLimits.Builder limits() {
    return NamespaceLimits.newBuilder();
  }

  @ParameterizedTest
  @CsvSource({
    // minute, hour and day retention in hours; extra ms of day retention; the invalid field, if any
    "1, 1, 1, 0, ",
    "1, 2, 876000, 0, ",
    "0, 2, 3, 0, minute_millis",
    "1, 0, 3, 0, hour_millis",
    "1, 1, 876000, 1, day_millis",
    "3, 2, 3, 0, hour_millis",
    "1, 3, 2, 0, day_millis",
    "-1, 3, 2, 0, minute_millis",
  })
  void retentionMustBeInBoundsAndOrderedByResolution(
      long minute, long hour, long day, long more, String wrong) {
    NamespaceDefinition.Builder definition = shop();
    definition
        .getRetentionBuilder()
        .setMinuteMillis(minute * HOUR)
        .setHourMillis(hour * HOUR)
        .setDayMillis(day * HOUR + more);
    if (wrong == null) {
      assertThat(editor.create(definition.build()).getRetention())
          .isEqualTo(definition.getRetention());
      return;
    }
    assertRejected(definition, "namespace.retention." + wrong + ": ");
  }

  @Test
  void anUnsetRetentionIsComparedByItsDefault() {
    NamespaceDefinition.Builder definition = shop();
    definition.getRetentionBuilder().setHourMillis(401 * 24 * HOUR);

    assertRejected(
        definition,
        "namespace.retention.day_millis: 34560000000 (expected: at least hour_millis,"
            + " 34646400000)");
  }

  @Test
  void latenessIsAtMostADay() {
    assertRejected(
        shop().setLatenessMillis(86_400_001),
        "namespace.lateness_millis: 86400001 (expected: 0..86400000)");
  }

  @Test
  void theDeduplicationWindowIsOneMinuteToThirtyDays() {
    assertRejected(
        shop().setEventIdHorizonMillis(59_999),
        "namespace.event_id_horizon_millis: 59999 (expected: 60000..2592000000)");
    assertRejected(
        shop().setEventIdHorizonMillis(30 * 24 * HOUR + 1),
        "namespace.event_id_horizon_millis: 2592000001 (expected: 60000..2592000000)");
    NamespaceDefinition.Builder longest = shop().setEventIdHorizonMillis(30 * 24 * HOUR);
    assertThat(editor.create(longest.build()).getEventIdHorizonMillis()).isEqualTo(30 * 24 * HOUR);
  }

  @Test
  void aSwapChangesTheStrategyAndRaisesTheRevision() {
    String metric = editor.create(shop().build()).getMetrics(0).getName();
    MetricDefinition.Builder wanted = MetricDefinition.newBuilder().setName(metric);
    wanted.getMorrisBuilder().setBase(1.02);

    NamespaceDefinition swapped = swap(wanted.build());

    assertThat(swapped.getRevision()).isEqualTo(2);
    assertThat(swapped.getMetrics(0)).isEqualTo(wanted.build());
    assertThat(swap(wanted.build())).isEqualTo(swapped);
    // Creating it again without a strategy does not swap it.
    MetricDefinition named = MetricDefinition.newBuilder().setName(metric).build();
    assertThat(editor.addMetric("shop", named)).isEqualTo(swapped);
    wanted.getMorrisBuilder().setBase(2);
    assertThatThrownBy(() -> editor.addMetric("shop", wanted.build()))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining("exists with another strategy");
  }

  @ParameterizedTest
  @ValueSource(doubles = {1, 0.5, 0, -1, 1.0002, 17, Double.NaN, Double.POSITIVE_INFINITY})
  void rejectsAMorrisBaseOutOfBounds(double base) {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("m");
    metric.getMorrisBuilder().setBase(base);
    assertBadStrategy(metric, "morris.base: " + base + " (expected: 1.");
  }

  @ParameterizedTest
  @ValueSource(longs = {0, -1, 3_600_001, Long.MAX_VALUE})
  void rejectsASlidingWindowHorizonOutOfBounds(long horizon) {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("m");
    metric.getSlidingWindowBuilder().setHorizonMillis(horizon);
    assertBadStrategy(metric, "sliding_window.horizon_millis: " + horizon + " (expected: 1..");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4, 1000, 4097, 1 << 21, Integer.MIN_VALUE, -1})
  void rejectsAnInvalidHeavyHittersMapSize(int size) {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("m");
    metric.getHeavyHittersBuilder().setMaxMapSize(size);
    assertBadStrategy(metric, "(expected: a power of two, 8..65536)");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 17, -1})
  void rejectsDistinctRegistersOutOfBounds(int log2) {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("m");
    metric.getDistinctBuilder().setLog2Registers(log2);
    assertBadStrategy(metric, "(expected: 4..16)");
  }

  @Test
  void rejectsAnUnknownStrategyInsteadOfUsingTheDefault() {
    MetricDefinition.Builder metric =
        MetricDefinition.newBuilder()
            .setName("m")
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(100, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                    .build());
    assertBadStrategy(metric, "strategy: unknown (expected:");
  }

  @Test
  void rejectsASwapWithoutAStrategy() {
    assertThatThrownBy(() -> swap(MetricDefinition.newBuilder().setName("m").build()))
        .hasMessageContaining("strategy: none (expected: ")
        .extracting(Errors::reasonOf)
        .isEqualTo(ErrorReason.ERROR_REASON_BAD_STRATEGY);
  }

  @ParameterizedTest
  @ValueSource(
      longs = {
        0,
        -10_000,
        1,
        999,
        7_000,
        90_000,
        2_400_000,
        7_200_000,
        Long.MIN_VALUE,
        Long.MAX_VALUE
      })
  void aBucketWidthMustDivideAMinuteOrAnHour(long bucket) {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("m");
    metric.getFixedWindowBuilder().setBucketMillis(bucket);
    assertBadStrategy(
        metric, "fixed_window.bucket_millis: " + bucket + " (expected: 1, 2, 3, 4, 5, 6, 10, ");
  }

  @Test
  void theDefaultBucketWidthIsOneMinute() {
    editor.create(shop().build());
    MetricDefinition.Builder clicks = MetricDefinition.newBuilder().setName("clicks");
    clicks.getFixedWindowBuilder().setBucketMillis(60_000);
    assertThat(swap(clicks.build()).getRevision()).isEqualTo(1);

    clicks.getFixedWindowBuilder().setBucketMillis(10_000);
    assertThat(swap(clicks.build()).getRevision()).isEqualTo(2);
  }

  private void assertBadStrategy(MetricDefinition.Builder metric, String message) {
    assertThatThrownBy(() -> editor.create(shop().addMetrics(metric).build()))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining(message)
        .extracting(Errors::reasonOf)
        .isEqualTo(ErrorReason.ERROR_REASON_BAD_STRATEGY);
    assertThatThrownBy(() -> swap(metric.build())).hasMessageContaining(message);
    assertThat(store.stored).isEmpty();
  }

  private void assertRejected(NamespaceDefinition.Builder definition, String message) {
    assertThatThrownBy(() -> editor.create(definition.build()))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining(message)
        .extracting(Errors::reasonOf)
        .isEqualTo(ErrorReason.ERROR_REASON_BAD_PARAMETER);
    assertThat(store.stored).isEmpty();
  }

  @Test
  void atTheLimitOnlyNewNamespacesAreRejected() {
    NamespaceDefinition shop = editor.create(shop().build());
    for (int i = 1; i < 12_000; i++) {
      editor.create(shop().setName("t" + i).build());
    }
    NamespaceDefinition extra = shop().setName("extra").build();

    assertThatThrownBy(() -> editor.create(extra))
        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "limit of 12000 namespaces");
    assertThat(editor.create(shop().build())).isEqualTo(shop);
    editor.delete("t1");
    assertThat(editor.create(extra).getName()).isEqualTo("extra");
  }

  @Test
  void anOversizedDefinitionCannotGrow() {
    NamespaceDefinition.Builder large = editor.create(shop().build()).toBuilder();
    for (int i = 0; i < 8_000; i++) {
      large.putDeletedMetrics("%064d".formatted(i), 1);
    }
    store.compareAndSet(0, large.build()).join();
    MetricDefinition views = MetricDefinition.newBuilder().setName("views").build();

    assertThatThrownBy(() -> editor.addMetric("shop", views))
        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "524288 bytes");
    assertThat(store.read("shop").join().value()).isEqualTo(large.build());
  }
}
