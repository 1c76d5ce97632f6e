package org.tallyring.query.scan;

import com.google.common.base.CharMatcher;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AttributedKey;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.window.Intervals;

/**
 * Evaluates a scan on one range. A key lives wholly in one range, so the results of ranges merge
 * exactly.
 *
 * <p>Each group is computed like the whole query restricted to the group's time and label value. An
 * instance runs once, on one thread.
 */
public final class RangeScan {

  private final Scan scan;
  private final ScanPlan plan;
  private final RangeCounts counts;
  private final Runnable checkpoint;
  private final Scorer scorer;
  private final boolean @Nullable [] matching;
  private final List<ColumnReader> readers;
  private final AttributeGroups attributeGroups;
  private final ScanLimits limits = new ScanLimits();
  private final ScanResponse.Builder response = ScanResponse.newBuilder();

  /**
   * Prepares a scan.
   *
   * @param checkpoint called often; it stops the scan by throwing
   */
  public RangeScan(Scan scan, RangeCounts counts, Runnable checkpoint) {
    this.scan = scan;
    this.plan = scan.plan();
    this.counts = counts;
    this.checkpoint = checkpoint;
    scorer = new Scorer(plan);
    matching = matching(counts, scan);
    attributeGroups = new AttributeGroups(plan, counts.attributes(), checkpoint);
    readers =
        IntStream.range(0, plan.getColumnsCount())
            .mapToObj(column -> new ColumnReader(scan, column, counts, matching, checkpoint))
            .toList();
  }

  private static boolean @Nullable [] matching(RangeCounts counts, Scan scan) {
    RangeKeys keys = counts.keys();
    ScanPlan plan = scan.plan();
    byte[] prefix = plan.getPrefix().toByteArray();
    byte[] part = plan.getContains().toByteArray();
    String search = searchForm(plan.getSearch());
    boolean byText = prefix.length + part.length + search.length() > 0;
    if (!byText && plan.getExceptCount() + plan.getAttributeFiltersCount() == 0) {
      return null;
    }
    IntPredicate byAttributes =
        new AttributeFilters(plan.getAttributeFiltersList(), counts.attributes());
    boolean[] matching = new boolean[keys.size()];
    for (int slot = 0; slot < matching.length; slot++) {
      matching[slot] =
          byAttributes.test(slot)
              && !scan.excludes(keys, slot)
              && (!byText || matches(keys.get(slot), prefix, part, search));
    }
    return matching;
  }

  private static boolean matches(byte[] key, byte[] prefix, byte[] part, String search) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length)
        && Bytes.indexOf(key, part) >= 0
        && (search.isEmpty()
            || searchForm(new String(key, StandardCharsets.UTF_8)).contains(search));
  }

  /** Drops case and accents. Other marks, such as those of Japanese, are part of their letters. */
  private static String searchForm(String text) {
    String decomposed = Normalizer.normalize(text.toLowerCase(Locale.ROOT), Normalizer.Form.NFD);
    return Normalizer.normalize(
        CharMatcher.inRange('\u0300', '\u036f').removeFrom(decomposed), Normalizer.Form.NFC);
  }

  /**
   * The result, without the range and the time of the view.
   *
   * @param inRange whether a key belongs to this range
   */
  public ScanResponse run(RowSelection selection, Predicate<ByteString> inRange) {
    if (scan.isOneRanking()) {
      return view().select(selection, inRange);
    }
    switch (plan.getKind()) {
      case KIND_GROUPS -> groups(selection, inRange);
      case KIND_COHORTS -> response.addAllGroups(activity().cohorts());
      case KIND_FUNNEL -> response.addGroups(activity().funnel());
      case KIND_EXTENT ->
          scan.bounds().keySet().stream()
              .map(counts::metric)
              .filter(Objects::nonNull)
              .forEach(metric ->
                  metric
                      .extents()
                      .forEach(extent -> response.addExtents(Intervals.toProto(extent))));
      case KIND_ATTRIBUTES ->
          IntStream.range(0, counts.keys().size())
              .filter(counts.keys()::exists)
              .forEach(this::addAttributedKey);
      case UNRECOGNIZED ->
          throw Errors.invalid(
              ErrorReason.ERROR_REASON_BAD_PARAMETER,
              "kind",
              plan.getKindValue(),
              "one that this release knows; upgrade the shards first");
    }
    return finish();
  }

  /** The result of a scan that {@linkplain Scan#isOneRanking is one ranking}. */
  public RankedView view() {
    List<GroupColumn> columns = read(scan.period(), GroupColumn.Mode.DENSE);
    Group group = new Group(plan, counts.keys(), columns, matching);
    KeyRanking ranking = group.rank(scorer, checkpoint);
    ScanGroup.Builder root = response.addGroupsBuilder().setKeys(ranking.size());
    if (plan.getKeysCount() > 0) {
      IntStream.range(0, plan.getOutputs()).forEach(column -> root.addSums(group.sum(column)));
      response.setTotal(group.total());
    } else {
      // A union of all users costs more than their ranking, and rankings do not report it.
      boolean additive = columns.get(0).isAdditive();
      root.addSums(additive ? group.sum(0) : Aggregate.NONE);
      response.setTotal(
          additive && plan.getConditionsCount() > 0 ? group.total() : root.getSums(0));
    }
    return new RankedView(finish(), ranking, counts.attributes());
  }

  private void addAttributedKey(int slot) {
    AttributedKey.Builder key =
        AttributedKey.newBuilder().setKey(plan.getKeys(slot)).setSlot(counts.storedSlot(slot));
    for (String name : plan.getShownList()) {
      AttributeColumn column = counts.attributes().column(name);
      if (column != null && column.idOf(slot) != AttributeColumn.NO_VALUE) {
        key.putAttributes(name, column.value(column.idOf(slot)));
      }
    }
    AttributedKey built = key.build();
    limits.add(built);
    response.addAttributedKeys(built);
  }

  private ActivityScan activity() {
    IntPredicate selected =
        plan.getConditionsCount() == 0
            ? slot -> true
            : new Group(plan, counts.keys(), read(scan.period(), GroupColumn.Mode.DENSE), matching)
                .selected();
    // Measures what label filters cannot see, which reads of single slices do not.
    read(scan.period(), GroupColumn.Mode.SUM);
    return new ActivityScan(scan, readers, counts.keys().size(), selected);
  }

  private void groups(RowSelection selection, Predicate<ByteString> inRange) {
    Map<GroupId, List<KeyRow>> probes =
        selection.getProbesList().stream()
            .collect(
                Collectors.groupingBy(
                    Probe::getGroup, Collectors.mapping(Probe::getRow, Collectors.toList())));
    BiConsumer<ScanGroup.Builder, KeyRanking> ranked =
        (group, ranking) ->
            ranking.select(
                selection, probes.getOrDefault(group.getId(), List.of()), inRange, group);
    BiConsumer<ScanGroup.Builder, KeyRanking> innermost = plan.getRankKeys() ? ranked : null;
    boolean byLabel = !plan.getBy().isEmpty();
    GroupId root = GroupId.getDefaultInstance();
    level(root, scan.period(), false, null);
    if (byLabel) {
      level(root, scan.period(), true, scan.slices().isEmpty() ? innermost : null);
    }
    for (int slice = 0; slice < scan.slices().size(); slice++) {
      level(
          GroupId.newBuilder().setSlice(slice).build(),
          scan.slices().get(slice),
          byLabel,
          innermost);
    }
  }

  /**
   * Adds the group of a time, or one for each label value.
   *
   * @param rows selects rows from the group's ranking; null if it has none
   */
  private void level(
      GroupId id,
      BucketSet time,
      boolean byLabel,
      @Nullable BiConsumer<ScanGroup.Builder, KeyRanking> rows) {
    boolean byAttribute = byLabel && plan.getByAttributesCount() > 0;
    boolean byKey =
        rows != null || plan.getCountKeys() || plan.getConditionsCount() > 0 || byAttribute;
    GroupColumn.Mode mode = byKey ? GroupColumn.Mode.DENSE : GroupColumn.Mode.SUM;
    if (!byLabel) {
      add(id, counts.keys(), matching, read(time, mode), rows);
      return;
    }
    String labels = scan.byLabels();
    if (labels.isEmpty()) {
      addByAttribute(id, "", read(time, mode), rows);
      return;
    }
    List<Function<String, GroupColumn>> columns = new ArrayList<>();
    Set<String> values = new TreeSet<>();
    for (ColumnReader reader : readers) {
      if (reader.hasLabels(labels)) {
        Map<String, GroupColumn> split =
            reader.split(time, labels, byKey ? GroupColumn.Mode.LIST : mode);
        values.addAll(split.keySet());
        GroupColumn empty = reader.emptyColumn(mode);
        columns.add(value -> split.getOrDefault(value, empty));
      } else {
        GroupColumn whole = reader.read(time, mode);
        columns.add(value -> whole);
      }
    }
    for (String value : values) {
      List<GroupColumn> ofValue = columns.stream().map(column -> column.apply(value)).toList();
      if (byAttribute) {
        addByAttribute(id, value, ofValue, rows);
      } else {
        add(id.toBuilder().setValue(value).build(), counts.keys(), matching, ofValue, rows);
      }
    }
  }

  /** Divides a group by the attributes of its keys. Each part costs only what its keys do. */
  private void addByAttribute(
      GroupId id,
      String labelGroup,
      List<GroupColumn> columns,
      @Nullable BiConsumer<ScanGroup.Builder, KeyRanking> rows) {
    RangeKeys keys = counts.keys();
    BitSet counted = new BitSet();
    columns.stream().limit(plan.getOutputs()).forEach(column -> column.forEachSlot(counted::set));
    int[] slots =
        (plan.getZeros() ? IntStream.range(0, keys.size()).filter(keys::exists) : counted.stream())
            .filter(slot -> matching == null || matching[slot])
            .toArray();
    List<Function<int[], GroupColumn>> selectors =
        IntStream.range(0, columns.size())
            .mapToObj(column -> columns.get(column).selector(plan.getColumns(column).getRule()))
            .toList();
    attributeGroups
        .divide(labelGroup, slots)
        .forEach((value, members) -> {
          int[] own = members.toArray();
          add(
              id.toBuilder().setValue(value).build(),
              keys.select(own),
              null,
              selectors.stream().map(selector -> selector.apply(own)).toList(),
              rows);
        });
    if (!id.hasSlice() && plan.getColumns(0).getRule() == ValueRule.VALUE_RULE_NONE) {
      addOverlap(slots, columns);
    }
  }

  private void addOverlap(int[] slots, List<GroupColumn> columns) {
    int[] listed = Arrays.stream(slots).filter(slot -> attributeGroups.countOf(slot) > 1).toArray();
    if (listed.length > 0) {
      IntToLongFunction count = columns.getFirst().byKey();
      response.setOverlap(
          response.getOverlap()
              + Arrays.stream(listed)
                  .filter(new Group(plan, counts.keys(), columns, matching).selected())
                  .mapToLong(slot -> count.applyAsLong(slot) * (attributeGroups.countOf(slot) - 1))
                  .sum());
    }
  }

  private List<GroupColumn> read(BucketSet time, GroupColumn.Mode mode) {
    return readers.stream().map(reader -> reader.read(time, mode)).toList();
  }

  private void add(
      GroupId id,
      RangeKeys keys,
      boolean @Nullable [] passing,
      List<GroupColumn> columns,
      @Nullable BiConsumer<ScanGroup.Builder, KeyRanking> rows) {
    if (!plan.getZeros()
        && columns.stream().limit(plan.getOutputs()).allMatch(GroupColumn::isEmpty)) {
      return;
    }
    checkpoint.run();
    Group group = new Group(plan, keys, columns, passing);
    ScanGroup.Builder message = ScanGroup.newBuilder().setId(id);
    IntStream.range(0, plan.getOutputs()).forEach(column -> message.addSums(group.sum(column)));
    if (id.equals(GroupId.getDefaultInstance())) {
      response.setTotal(plan.getConditionsCount() == 0 ? message.getSums(0) : group.total());
    }
    if (rows != null || plan.getCountKeys()) {
      KeyRanking ranking = group.rank(scorer, checkpoint);
      message.setKeys(ranking.size());
      if (rows != null) {
        rows.accept(message, ranking);
      }
    }
    limits.add(message);
    response.addGroups(message);
  }

  private ScanResponse finish() {
    List<CountQuality> qualities = readers.stream().map(ColumnReader::quality).toList();
    response
        .setQuality(
            qualities.stream()
                .reduce(
                    CountQuality.newBuilder().setMaxError(scorer.maxError(qualities)).build(),
                    Qualities::worse))
        .setUnknown(readers.get(0).unknown())
        .setLacksMatches(readers.stream().anyMatch(ColumnReader::lacksMatches))
        .setUnknownBound(readers.stream().mapToLong(ColumnReader::unknownBound).max().orElse(0));
    MetricCells metric = counts.metric(plan.getColumns(0).getMetric());
    if (metric != null) {
      response.setRevision(scan.period().added().stream().mapToLong(metric::revision).sum());
      metric.previousStartMillis().ifPresent(response::setPreviousStartMillis);
    }
    // A changed attribute corrects every window.
    return response
        .setRevision(response.getRevision() + counts.attributes().revision(scan.attributes()))
        .build();
  }
}
