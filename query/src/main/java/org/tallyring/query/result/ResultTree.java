package org.tallyring.query.result;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.grpc.Status;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.QueryEcho;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.GroupId;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Calendars;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.plan.Cycle;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.scan.LabelGroups;
import org.tallyring.query.scan.RowOrder;
import org.tallyring.query.scan.ScanLimits;
import org.tallyring.topology.window.Resolved;

/** Builds the response of a query from the results of its periods. */
public final class ResultTree {

  private final QueryPlan plan;
  private final PeriodResult period;
  private final GroupRows present;
  private final @Nullable GroupRows earlier;
  private PageCursor cursor;
  private final ScanLimits limits = new ScanLimits();

  /** The rows of the ranked dimension that a page continues after. */
  private List<KeyRow> ranked = List.of();

  private long rankedTotal;

  private ResultTree(
      QueryPlan plan, PeriodResult present, @Nullable PeriodResult earlier, PageCursor cursor) {
    this.plan = plan;
    this.period = present;
    this.present = new GroupRows(plan, present);
    this.earlier = earlier == null ? null : new GroupRows(plan, earlier);
    this.cursor = cursor;
  }

  /**
   * The response.
   *
   * @param cursor where a page starts; the default instance if the query has no pages
   * @throws io.grpc.StatusRuntimeException COUNT_OVERFLOW, LABEL_LIMIT or QUERY_LIMIT
   */
  public static QueryResponse build(
      QueryPlan plan, PeriodResult present, @Nullable PeriodResult earlier, PageCursor cursor) {
    requireLabelValues(plan, present.scan());
    if (earlier != null) {
      requireLabelValues(plan, earlier.scan());
    }
    ResultTree tree = new ResultTree(plan, present, earlier, cursor);
    QueryResponse.Builder response =
        header(plan, present.label())
            .addAllNotes(present.time().notes())
            .setUnknown(present.scan().getUnknown());
    if (present.scan().getUnknownBound() > 0) {
      response.addNotes(
          "increments that were recorded while a label had too many values match no filter or group; max_error bounds them");
    }
    if (present.time().baseline() != null) {
      response.setBaseline(present.time().baseline());
      includeOffsets(response.getLabelBuilder(), plan, response.getBaseline().getStartTime());
    }
    if (plan.scan().getKind() != ScanPlan.Kind.KIND_GROUPS) {
      return ActivityRows.add(plan, present, response).build();
    }
    QueryRow root = tree.root();
    tree.present.total().ifPresent(response::setTotalCount);
    if (!plan.scan().getBy().isEmpty() && !Values.areKeptBy(plan.metric())) {
      response.setOthers(
          root.getCount()
              + present.scan().getOverlap()
              - root.getRowsList().stream().mapToLong(QueryRow::getCount).sum());
    }
    if (present.scan().getOverlap() != 0) {
      response.addNotes(
          "a key with a list of values counts for each of them, so the rows do not add up to the total");
    }
    if (earlier != null) {
      if (plan.request().getComparePrevious()) {
        includeErrorBounds(response.getLabelBuilder(), earlier.label());
      }
      response.getComparedBuilder().setLabel(earlier.label());
      Objects.requireNonNull(tree.earlier)
          .total()
          .ifPresent(response.getComparedBuilder()::setTotalCount);
    }
    if (present.scan().hasPreviousStartMillis()
        && present.time().state() != Resolved.State.OPEN
        && plan.isOneRanking()
        && present.label().getBucket() == Window.WINDOW_UNSPECIFIED
        && Windows.period(present.label().getWindow()).isEmpty()) {
      response.setPreviousStartTime(ProtoTimes.timestamp(present.scan().getPreviousStartMillis()));
    }
    if (RequestChecks.isPaged(plan.request())) {
      response.setNextPageToken(tree.nextPageToken(root));
    }
    if (tree.mistakesValueForKey(root)) {
      response.addNotes(
          "no key %1$s is ranked; for the rank of that label value, use value=%1$s (--value %1$s) instead of a key"
              .formatted(plan.request().getRankOf().toStringUtf8()));
    }
    return response.setTotal(root).build();
  }

  /** A breakdown reports what it lacks next to its rows. A selected value would just look small. */
  static void requireLabelValues(QueryPlan plan, ScanResponse scan) {
    boolean lacking =
        scan.getLacksMatches()
            || (RequestChecks.hasRankOfValue(plan.request()) && scan.getUnknownBound() > 0);
    if (lacking && !RequestChecks.allowsPartial(plan.request())) {
      throw Errors.of(
          Status.Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_LABEL_LIMIT,
          "the result may lack increments that were recorded while a label had too many values. Query another time or label, or set allow_partial=true (--allow-partial).");
    }
  }

  /** The zone of a response has only the offsets of its window, and a baseline starts earlier. */
  private static void includeOffsets(AnswerLabel.Builder label, QueryPlan plan, Timestamp from) {
    if (label.hasTimeZone()) {
      label.setTimeZone(
          Calendars.toProto(
              plan.width()
                  .calendar()
                  .between(ProtoTimes.millis(from), ProtoTimes.millis(label.getEndTime()))));
    }
  }

  /** A previous rank is returned without metadata of its own. */
  private static void includeErrorBounds(AnswerLabel.Builder label, AnswerLabel earlier) {
    label
        .setExact(label.getExact() && earlier.getExact())
        .setMaxError(Math.max(label.getMaxError(), earlier.getMaxError()))
        .setStandardError(Math.max(label.getStandardError(), earlier.getStandardError()));
    if (earlier.hasSinceTime()) {
      label.setSinceTime(earlier.getSinceTime());
    }
  }

  /** A response without results. */
  public static QueryResponse.Builder header(QueryPlan plan, AnswerLabel label) {
    return QueryResponse.newBuilder()
        .setLabel(
            Values.areKeptBy(plan.metric()) ? label.toBuilder().setValues(true).build() : label)
        .setNamespace(plan.namespace().getName())
        .setMetric(plan.metric().getName())
        .addAllDimensions(plan.dimensions())
        .setZeros(plan.request().getZeros())
        .setAnyOrder(plan.request().getAnyOrder())
        .setRanksOf(plan.request().getRanksOfCount() > 0)
        .setExcept(plan.request().getExceptCount() > 0)
        .setRankOfValue(RequestChecks.hasRankOfValue(plan.request()))
        .setStepLength(plan.request().hasStepLength())
        .setTopOverall(plan.request().getTopOverall())
        .setKeyDetails(QueryEcho.hasKeyDetails(plan.request()))
        .setOffset(plan.request().getOffset())
        .addAllNotes(plan.notes())
        .addAllUnfilteredMetrics(plan.unfiltered());
  }

  private boolean mistakesValueForKey(QueryRow root) {
    ByteString key = plan.request().getRankOf();
    return !key.isEmpty()
        && !plan.scan().getBy().isEmpty()
        && root.getRowsList().stream().anyMatch(row -> row.getValueBytes().equals(key))
        && period.keyRows().values().stream()
            .flatMap(List::stream)
            .allMatch(row -> row.getRank() == 0);
  }

  private QueryRow root() {
    QueryRow.Builder root = present.root();
    if (earlier != null) {
      root.setCompared(earlier.root());
    }
    return RequestChecks.hasRankOfValue(plan.request())
        ? withRankOfValue(root)
        : withRows(root, GroupId.getDefaultInstance(), 0);
  }

  private QueryRow withRows(QueryRow.Builder parent, GroupId id, int depth) {
    if (depth < plan.dimensions().size()) {
      switch (plan.dimensions().get(depth).getKind()) {
        case KIND_LABEL -> addLabelValues(parent, depth);
        case KIND_KEY -> addKeys(parent, id);
        default -> addSlices(parent, id, depth);
      }
    }
    return parent.build();
  }

  private QueryRow.Builder row(GroupId id) {
    limits.add(1, 0);
    QueryRow.Builder row = present.row(id);
    return earlier != null && earlier.covers(id) ? row.setCompared(earlier.row(id)) : row;
  }

  private void addLabelValues(QueryRow.Builder parent, int depth) {
    List<KeyRow> all = present.labelValues();
    Comparator<KeyRow> order = RowOrder.of(plan.scan().getAscending());
    rankedTotal = all.size();
    int skipped = cursor.hasLast() ? 0 : (int) Math.min(plan.request().getOffset(), all.size());
    if (skipped > 0) {
      cursor =
          cursor.toBuilder()
              .setRows(skipped)
              .setLast(all.get(skipped - 1))
              .setLastRank(KeyRows.ranks(plan, all, cursor)[skipped - 1])
              .build();
    }
    ranked =
        all.stream()
            .filter(value -> !cursor.hasLast() || order.compare(value, cursor.getLast()) > 0)
            .limit(plan.scan().getRankKeys() ? all.size() : plan.k())
            .toList();
    parent.setTiesOmitted(!plan.scan().getRankKeys() && OmittedTies.exist(plan, all));
    long[] ranks = KeyRows.ranks(plan, ranked, cursor);
    Map<ByteString, Long> earlierRanks = earlierLabelRanks();
    for (int i = 0; i < ranks.length; i++) {
      GroupId id = idOf(ranked.get(i));
      parent.addRows(withRows(labelRow(id, ranks[i], earlierRanks), id, depth + 1));
    }
  }

  /** Adds one label value and its neighbors. As for a key, only the value itself is compared. */
  private QueryRow withRankOfValue(QueryRow.Builder root) {
    String value = plan.request().getRankOfValue();
    List<KeyRow> all = present.labelValues();
    root.setKeys(all.size());
    Map<ByteString, Long> earlierRanks = earlierLabelRanks();
    int own =
        Iterables.indexOf(all, row -> LabelGroups.text(row.getKey().toStringUtf8()).equals(value));
    if (own < 0) {
      GroupId id =
          present
              .labelGroup(value)
              .or(() -> earlier == null ? Optional.empty() : earlier.labelGroup(value))
              .orElseGet(() ->
                  GroupId.newBuilder()
                      .setValue(LabelGroups.parse(value, plan.scan().getBy()))
                      .build());
      return root.addRows(labelRow(id, 0, earlierRanks)).build();
    }
    long[] ranks = KeyRows.ranks(plan, all, cursor);
    int neighbors = plan.request().getNeighbors();
    for (int i = Math.max(0, own - neighbors); i <= own + neighbors && i < ranks.length; i++) {
      QueryRow.Builder row = labelRow(idOf(all.get(i)), ranks[i], earlierRanks);
      root.addRows(i == own ? row : row.clearCompared());
    }
    return root.build();
  }

  private static GroupId idOf(KeyRow labelValue) {
    return GroupId.newBuilder().setValueBytes(labelValue.getKey()).build();
  }

  private QueryRow.Builder labelRow(GroupId id, long rank, Map<ByteString, Long> earlierRanks) {
    List<String> values = LabelGroups.values(id.getValue());
    QueryRow.Builder row = row(id).setValue(LabelGroups.text(id.getValue())).setRank(rank);
    if (values.size() > 1) {
      row.addAllValues(values);
    }
    if (row.hasCompared()) {
      row.getComparedBuilder().setRank(earlierRanks.getOrDefault(id.getValueBytes(), 0L));
    }
    return row;
  }

  private Map<ByteString, Long> earlierLabelRanks() {
    List<KeyRow> values = earlier == null ? List.of() : earlier.labelValues();
    long[] ranks = KeyRows.ranks(plan, values, PageCursor.getDefaultInstance());
    return IntStream.range(0, ranks.length)
        .boxed()
        .collect(Collectors.toMap(i -> values.get(i).getKey(), i -> ranks[i]));
  }

  private void addSlices(QueryRow.Builder parent, GroupId outer, int depth) {
    Cycle cycle = plan.cycle();
    for (int slice = 0; slice < period.time().scan().getSlicesCount(); slice++) {
      GroupId id = outer.toBuilder().setSlice(slice).build();
      QueryRow.Builder row =
          cycle == null
              ? row(id).setStartTime(ProtoTimes.timestamp(period.time().starts().get(slice)))
              : row(id).setValue(cycle.groups().get(slice));
      parent.addRows(withRows(row, id, depth + 1));
    }
  }

  private void addKeys(QueryRow.Builder parent, GroupId id) {
    if (plan.request().getEachKey()) {
      plan.request()
          .getKeysList()
          .forEach(key -> parent.addRows(present.key(id, key).toBuilder().clearRank()));
      return;
    }
    ByteString subject = plan.request().getRankOf();
    if (plan.isOneRanking()) {
      ranked = present.group(id).getRowsList();
      rankedTotal = present.group(id).getKeys();
    }
    parent.setTiesOmitted(OmittedTies.exist(plan, present.group(id).getRowsList()));
    List<QueryRow> rows =
        present.keys(id).isEmpty() || plan.request().getRanksOfCount() > 0
            ? Lists.transform(RequestChecks.rankedKeys(plan.request()), key -> present.key(id, key))
            : present.keys(id);
    for (QueryRow row : rows) {
      boolean compared =
          earlier != null
              && earlier.covers(id)
              && (subject.isEmpty() || subject.equals(row.getKey()));
      parent.addRows(
          earlier != null && compared
              ? row.toBuilder()
                  .setCompared(earlier.key(id, row.getKey()).toBuilder().clearKey())
                  .build()
              : row);
    }
  }

  private String nextPageToken(QueryRow root) {
    long rows = cursor.getRows() + ranked.size();
    if (ranked.isEmpty() || rows >= rankedTotal) {
      return "";
    }
    return PageTokens.of(
        cursor.toBuilder()
            .setRows(rows)
            .setLast(ranked.get(ranked.size() - 1).toBuilder().clearCounts())
            .setLastRank(root.getRows(root.getRowsCount() - 1).getRank())
            .build());
  }
}
