package org.tallyring.export;

import com.google.protobuf.Timestamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.criterion.AttributeGrouping;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.time.QueryTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.ListRankingRequest;
import org.tallyring.proto.v1.ListRankingResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc.TopKServiceBlockingStub;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/**
 * Queries the rankings of a namespace's windows. Every query requires a complete result from all
 * ranges.
 */
final class ExportedRankings {

  /** Few enough that the most combinations of labels stay within a query's limit of rows. */
  private static final int KEYS_PER_GROUP = 50;

  private final ServerConnection connection;
  private final String namespace;
  private final List<Filter> where;
  private final TopKServiceBlockingStub stub;
  private final Duration retryTimeout;
  private final Consumer<ConnectorException> onWaiting;
  private boolean hasResponded;

  /**
   * Creates a client for one namespace.
   *
   * @param where filters rows only: windows and their revisions are looked up without it
   * @param retryTimeout how long to retry when a server that has responded before is unavailable
   * @param onWaiting receives the failure that causes a retry
   */
  ExportedRankings(
      ServerConnection connection,
      String namespace,
      List<Filter> where,
      Duration retryTimeout,
      Consumer<ConnectorException> onWaiting) {
    this.connection = connection;
    this.namespace = namespace;
    this.where = where;
    this.stub = TopKServiceGrpc.newBlockingStub(connection.channel());
    this.retryTimeout = retryTimeout;
    this.onWaiting = onWaiting;
  }

  /**
   * One page of a ranking.
   *
   * @param label the response metadata of the whole ranking
   * @param rows in rank order
   * @param next the next page token; empty on the last page
   */
  record Page(AnswerLabel label, List<RankedRow> rows, String next) {}

  /** Fetches the namespace definition. The first call fails fast if the server is unreachable. */
  NamespaceDefinition definition() {
    GetNamespaceRequest request = GetNamespaceRequest.newBuilder().setName(namespace).build();
    GetNamespaceResponse response =
        hasResponded
            ? connection.callWithin(
                retryTimeout,
                connection.adminStub(),
                admin -> admin.getNamespace(request),
                onWaiting)
            : connection.admin(admin -> admin.getNamespace(request));
    hasResponded = true;
    return response.getNamespace();
  }

  /**
   * Fetches the response metadata of the latest final window, and the start of the previous one.
   */
  GetTopKResponse latestFinal(String metric, WindowLevel level) {
    return top(
        metric,
        WindowSelector.newBuilder().setWindow(Windows.window(level)).setSealed(true).build(),
        1);
  }

  /**
   * Fetches a window's response metadata, its top key if any, and the start of the previous window.
   * Returns null if the window has expired.
   */
  @Nullable GetTopKResponse probe(MetricWindow window) {
    try {
      return top(window.metric(), selector(window), 1);
    } catch (ConnectorException failure) {
      if (isWindowExpired(failure)) {
        return null;
      }
      throw failure;
    }
  }

  /**
   * The starts of windows that certainly have rows, from one query for all from {@code startMillis}
   * up to a window. Empty if the metric has no totals.
   */
  Set<Long> withCounts(long startMillis, MetricWindow last) {
    QueryRequest series =
        QueryRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(last.metric())
            .setStep(Windows.window(last.level()))
            .setRequireComplete(true)
            .setWindow(
                WindowSelector.newBuilder()
                    .setStartTime(QueryTimes.of(startMillis))
                    .setEndTime(QueryTimes.of(last.endMillis())))
            .build();
    try {
      return connection
          .call(QueryServiceGrpc.newBlockingStub(connection.channel()), rpc -> rpc.query(series))
          .getTotal()
          .getRowsList()
          .stream()
          .filter(step -> step.getCount() != 0)
          .map(step -> ProtoTimes.millis(step.getStartTime()))
          .collect(Collectors.toSet());
    } catch (ConnectorException unsupported) {
      // The caller then probes each window, which reports a failure that lasts.
      return Set.of();
    }
  }

  /** The start of the first retained window at or after the given one. */
  long firstRetainedStart(MetricWindow window) {
    try {
      top(window.metric(), selector(window), 1);
      return window.startMillis();
    } catch (ConnectorException failure) {
      if (!isWindowExpired(failure)) {
        throw failure;
      }
      String cutoffMillis = Errors.metadataOf(failure).getOrDefault("keptFromMillis", "0");
      return BucketWidth.MINUTE
          .in(window.calendar())
          .endAtOrAfter(window.level(), Long.parseLong(cutoffMillis));
    }
  }

  static boolean isWindowExpired(ConnectorException failure) {
    return Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED;
  }

  /** Fetches only the top keys, for metrics that do not store every key. */
  Page topKeys(MetricWindow window) {
    if (!where.isEmpty()) {
      return filtered(window, QueryRequest.newBuilder().setK(Limits.RANKED_KEYS));
    }
    GetTopKResponse topKeys = top(window.metric(), selector(window), Limits.RANKED_KEYS);
    return new Page(
        topKeys.getLabel(),
        topKeys.getItemsList().stream()
            .map(item ->
                RankedRow.newBuilder()
                    .setRank(item.getRank())
                    .setKey(item.getKey())
                    .setCount(item.getCount())
                    .build())
            .toList(),
        "");
  }

  /**
   * Fetches a page of the full ranking.
   *
   * @param labels the label values that its counts must have
   * @param token empty for the first page
   */
  Page page(MetricWindow window, Map<String, String> labels, String token) {
    if (!where.isEmpty() || !labels.isEmpty()) {
      return filtered(
          window,
          QueryRequest.newBuilder()
              .addAllWhere(
                  labels.entrySet().stream()
                      .map(label ->
                          AttributeGrouping.parse(label.getKey()).filterOf(label.getValue()))
                      .toList())
              .setPageSize(Limits.RANKED_KEYS)
              .setPageToken(token));
    }
    ListRankingRequest request =
        ListRankingRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(window.metric())
            .setWindow(selector(window))
            .setPageSize(Limits.RANKED_KEYS)
            .setPageToken(token)
            .setRequireComplete(true)
            .build();
    ListRankingResponse page =
        connection.callWithin(retryTimeout, stub, rpc -> rpc.listRanking(request), onWaiting);
    return new Page(page.getLabel(), page.getRowsList(), page.getNextPageToken());
  }

  /** The top keys of one combination of label values, and the number of all its keys. */
  record Group(Map<String, String> labels, List<RankedRow> first, long keys) {}

  /** Fetches the top keys of all {@link #groups}, with the revision of that cached result. */
  Page topKeysOfGroups(MetricWindow window, List<String> by) {
    QueryResponse response = queryGroups(window, by);
    return new Page(
        response.getLabel(),
        response.getTotal().getRowsList().stream().flatMap(group -> keys(group).stream()).toList(),
        "");
  }

  private QueryResponse queryGroups(MetricWindow window, List<String> by) {
    return query(
        window, QueryRequest.newBuilder().addAllBy(by).setK(KEYS_PER_GROUP).setCountKeys(true));
  }

  /** Fetches all combinations of label values in a window. */
  List<Group> groups(MetricWindow window, List<String> by) {
    QueryResponse response = queryGroups(window, by);
    if (response.getTotal().getRowsCount() >= Limits.RANKED_KEYS) {
      throw ConnectorException.failed(
          "--by: "
              + window.name()
              + " has "
              + Limits.RANKED_KEYS
              + " or more combinations of "
              + String.join(",", by)
              + ". Export fewer labels or shorter windows, or add --where");
    }
    List<Group> groups = new ArrayList<>();
    for (QueryRow row : response.getTotal().getRowsList()) {
      Map<String, String> labels = new LinkedHashMap<>();
      by.forEach(label ->
          labels.put(label, by.size() == 1 ? row.getValue() : row.getValues(labels.size())));
      groups.add(new Group(labels, keys(row), row.getKeys()));
    }
    return groups;
  }

  private Page filtered(MetricWindow window, QueryRequest.Builder rows) {
    QueryResponse page = query(window, rows);
    return new Page(page.getLabel(), keys(page.getTotal()), page.getNextPageToken());
  }

  private static List<RankedRow> keys(QueryRow parent) {
    return parent.getRowsList().stream()
        .map(row ->
            RankedRow.newBuilder()
                .setRank(row.getRank())
                .setKey(row.getKey())
                .setCount(row.getCount())
                .build())
        .toList();
  }

  private QueryResponse query(MetricWindow window, QueryRequest.Builder rows) {
    QueryRequest request =
        rows.setNamespace(namespace)
            .setMetric(window.metric())
            .setWindow(selector(window))
            .addAllWhere(where)
            .setRankKeys(true)
            .build();
    try {
      return send(request);
    } catch (ConnectorException failure) {
      if (Errors.reasonOf(failure) != ErrorReason.ERROR_REASON_LABEL_LIMIT) {
        throw failure;
      }
      // The export writes what has labels, and reports the rest. It must not lack a range, though.
      QueryResponse partial = send(request.toBuilder().setAllowPartial(true).build());
      if (partial.getLabel().getRangesIncluded() < partial.getLabel().getRangesTotal()) {
        throw ConnectorException.failed(
            "some ranges are unavailable, so "
                + window.name()
                + " was not exported. Run the export again");
      }
      return partial;
    }
  }

  private QueryResponse send(QueryRequest request) {
    return connection.callWithin(
        retryTimeout,
        QueryServiceGrpc.newBlockingStub(connection.channel()),
        rpc -> rpc.query(request),
        onWaiting);
  }

  private GetTopKResponse top(String metric, WindowSelector window, int k) {
    GetTopKRequest request =
        GetTopKRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setWindow(window)
            .setK(k)
            .setRequireComplete(true)
            .build();
    return connection.callWithin(retryTimeout, stub, rpc -> rpc.getTopK(request), onWaiting);
  }

  private static WindowSelector selector(MetricWindow window) {
    Timestamp time = QueryTimes.of(window.startMillis());
    return WindowSelector.newBuilder()
        .setWindow(Windows.window(window.level()))
        .setTime(time)
        .build();
  }
}
