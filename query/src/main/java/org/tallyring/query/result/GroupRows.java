package org.tallyring.query.result;

import com.google.common.collect.Ordering;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.scan.Aggregate;
import org.tallyring.query.scan.LabelGroups;
import org.tallyring.query.scan.RowOrder;
import org.tallyring.query.scan.Scorer;

/** The rows of the groups of one period. A group that no range returned has counts of 0. */
final class GroupRows {

  private final QueryPlan plan;
  private final PeriodResult period;
  private final Scorer scorer;
  private final Map<GroupId, ScanGroup> groups = new HashMap<>();
  private final Map<GroupId, Map<ByteString, QueryRow>> byKey = new HashMap<>();

  GroupRows(QueryPlan plan, PeriodResult period) {
    this.plan = plan;
    this.period = period;
    scorer = new Scorer(period.time().scan());
    period.scan().getGroupsList().forEach(group -> groups.put(group.getId(), group));
  }

  ScanGroup group(GroupId id) {
    return groups.getOrDefault(id, ScanGroup.getDefaultInstance());
  }

  /** The group with this {@link LabelGroups#text}, in which a comma can be part of any value. */
  Optional<GroupId> labelGroup(String text) {
    return groups.keySet().stream()
        .filter(
            id -> id.hasValue() && !id.hasSlice() && LabelGroups.text(id.getValue()).equals(text))
        .min(Comparator.comparing(GroupId::getValue));
  }

  /** Whether the period has the time of a group. */
  boolean covers(GroupId id) {
    return !id.hasSlice()
        || plan.cycle() != null
        || period.time().scan().getSlices(id.getSlice()).getAddedCount() > 0;
  }

  private long[] counts(GroupId id) {
    return KeyRows.counts(
        plan,
        group(id).getSumsList(),
        () -> {
          throw Errors.of(
              Status.Code.OUT_OF_RANGE,
              ErrorReason.ERROR_REASON_COUNT_OVERFLOW,
              "the total overflows 64 bits. Query a shorter time range");
        });
  }

  /** The measures of a group. */
  QueryRow.Builder row(GroupId id) {
    long[] counts = counts(id);
    QueryRow.Builder row = KeyRows.measures(plan, counts);
    if (plan.request().hasTrend()) {
      row.setScoreMicros(scorer.value(counts));
    }
    return withKeys(id, row);
  }

  /** The root. Only a total and a breakdown fail if their sums do not exist. */
  QueryRow.Builder root() {
    GroupId id = GroupId.getDefaultInstance();
    List<Sum> sums = group(id).getSumsList();
    boolean required = plan.dimensions().isEmpty() || !plan.scan().getBy().isEmpty();
    if (required
        || (!plan.isOneRanking()
            && sums.stream().allMatch(sum -> Aggregate.valueOf(sum).isPresent()))) {
      return row(id);
    }
    QueryRow.Builder row = QueryRow.newBuilder();
    if (hasTotal()) {
      countOf(sums.isEmpty() ? Sum.getDefaultInstance() : sums.get(0)).ifPresent(row::setCount);
    }
    return withKeys(id, row);
  }

  private boolean hasTotal() {
    return !plan.isOneRanking()
        || !(plan.metric().hasDistinct() || plan.metric().hasHeavyHitters());
  }

  /** The total before conditions. */
  OptionalLong total() {
    return hasTotal() ? countOf(period.scan().getTotal()) : OptionalLong.empty();
  }

  /** A sum of the first column; empty if it has no value. */
  private OptionalLong countOf(Sum sum) {
    ScanColumn column = plan.scan().getColumns(0);
    return Aggregate.valueOf(sum, column).stream()
        .filter(count -> !Aggregate.isAbsent(count, column))
        .findAny();
  }

  private QueryRow.Builder withKeys(GroupId id, QueryRow.Builder row) {
    QueryRequest request = plan.request();
    boolean ranksKeys =
        plan.scan().getRankKeys()
            && id.hasValue() == !plan.scan().getBy().isEmpty()
            && id.hasSlice() == (period.time().scan().getSlicesCount() > 0);
    if (request.getCountKeys()
        || (ranksKeys && (RequestChecks.hasRanks(request) || RequestChecks.isPaged(request)))) {
      // A key that was just counted for the first time is not in the rankings that located it. The
      // overall top keys have a rank even where they have no count.
      List<QueryRow> located = request.getTopOverall() ? List.of() : keys(id);
      row.setKeys(
          located.stream().mapToLong(QueryRow::getRank).reduce(group(id).getKeys(), Math::max));
    }
    return row;
  }

  /** The ranked keys of a group. */
  List<QueryRow> keys(GroupId id) {
    return period.keyRows().getOrDefault(id, List.of());
  }

  /** A key in a group; with rank 0 and counts of 0 if it is not ranked there. */
  QueryRow key(GroupId id, ByteString key) {
    QueryRow row =
        byKey
            .computeIfAbsent(
                id,
                group ->
                    keys(group).stream()
                        .collect(
                            Collectors.toMap(QueryRow::getKey, each -> each, (one, other) -> one)))
            .get(key);
    return row == null
        ? KeyRows.measures(plan, KeyRows.counts(plan, List.of(), () -> 0)).setKey(key).build()
        : row;
  }

  /**
   * All ranked label values, in order, as rows whose keys are the values. Where keys are ranked
   * within values, these are the values that have any, by their best count.
   */
  List<KeyRow> labelValues() {
    List<KeyRow> rows = unsortedLabelValues();
    rows.sort(valueOrder());
    return rows;
  }

  /** The first {@code k} of {@link #labelValues}, without sorting the others. */
  List<KeyRow> topLabelValues(int k) {
    return Ordering.from(valueOrder()).leastOf(unsortedLabelValues(), k);
  }

  private Comparator<KeyRow> valueOrder() {
    return RowOrder.of(
        plan.scan().getRankKeys() ? plan.metric().hasMin() : plan.scan().getAscending());
  }

  private List<KeyRow> unsortedLabelValues() {
    boolean ofKeys = plan.scan().getRankKeys();
    Set<String> withKeys =
        groups.values().stream()
            .filter(group -> group.getKeys() > 0)
            .map(group -> group.getId().getValue())
            .collect(Collectors.toSet());
    List<KeyRow> rows = new ArrayList<>();
    for (GroupId id : groups.keySet()) {
      if (id.hasValue() && !id.hasSlice()) {
        long[] counts = counts(id);
        boolean ranked =
            ofKeys
                ? withKeys.contains(id.getValue())
                : scorer.isDefined(counts)
                    && (plan.scan().getZeros() || scorer.isRanked(counts, scorer.value(counts)));
        if (ranked) {
          rows.add(
              KeyRow.newBuilder()
                  .setKey(id.getValueBytes())
                  .setValue(ofKeys ? counts[0] : scorer.value(counts))
                  .build());
        }
      }
    }
    return rows;
  }
}
