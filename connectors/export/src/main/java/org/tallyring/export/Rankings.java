package org.tallyring.export;

import com.google.protobuf.Timestamp;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AdminServiceGrpc;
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
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc.TopKServiceBlockingStub;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/** What the cluster says of the windows of a namespace, always of all ranges. */
final class Rankings {

  private final ServerConnection connection;
  private final String namespace;
  private final List<Filter> where;
  private final TopKServiceBlockingStub stub;
  private final Duration retryTimeout;
  private final Consumer<CliException> onWaiting;
  private boolean isKnown;

  /**
   * Asks a server.
   *
   * @param where applies to rows only: windows are found, and have their revision, without it
   * @param retryTimeout for how long to ask again while a server that has answered does not
   * @param onWaiting told when it has to be asked again, why
   */
  Rankings(
      ServerConnection connection,
      String namespace,
      List<Filter> where,
      Duration retryTimeout,
      Consumer<CliException> onWaiting) {
    this.connection = connection;
    this.namespace = namespace;
    this.where = where;
    this.stub = TopKServiceGrpc.newBlockingStub(connection.channel());
    this.retryTimeout = retryTimeout;
    this.onWaiting = onWaiting;
  }

  /**
   * Some rows of a ranking.
   *
   * @param label of the whole ranking
   * @param rows best first
   * @param next what to ask for the next ones with; empty if there are none
   */
  record Page(AnswerLabel label, List<RankedRow> rows, String next) {}

  /** What the namespace is now. Asked for the first time it fails at once if nobody answers. */
  NamespaceDefinition definition() {
    GetNamespaceRequest request = GetNamespaceRequest.newBuilder().setName(namespace).build();
    GetNamespaceResponse answer =
        isKnown
            ? connection.callWithin(
                retryTimeout,
                AdminServiceGrpc.newBlockingStub(connection.channel()),
                admin -> admin.getNamespace(request),
                onWaiting)
            : connection.admin(admin -> admin.getNamespace(request));
    isKnown = true;
    return answer.getNamespace();
  }

  /** The latest final window of a kind: its label, and which one is before it. */
  GetTopKResponse latestFinal(String metric, WindowLevel level) {
    return top(
        metric,
        WindowSelector.newBuilder().setWindow(Windows.window(level)).setSealed(true).build(),
        1);
  }

  /**
   * A window's label, whether it has keys, and which window is before it; null if it is not kept
   * any more.
   */
  @Nullable GetTopKResponse look(MetricWindow window) {
    try {
      return top(window.metric(), selector(window), 1);
    } catch (CliException failure) {
      if (isGone(failure)) {
        return null;
      }
      throw failure;
    }
  }

  /** The start of the first window that is kept, from the given one on. */
  long keptFrom(MetricWindow window) {
    try {
      top(window.metric(), selector(window), 1);
      return window.startMillis();
    } catch (CliException refused) {
      if (!isGone(refused)) {
        throw refused;
      }
      String keptFrom = Errors.metadataOf(refused).getOrDefault("keptFromMillis", "0");
      return BucketWidth.MINUTE
          .in(window.calendar())
          .endAtOrAfter(window.level(), Long.parseLong(keptFrom));
    }
  }

  /** Whether it failed because the window is not kept any more. */
  static boolean isGone(CliException failure) {
    return Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED;
  }

  /** The best keys and no others, for metrics that do not hold them all. */
  Page best(MetricWindow window) {
    if (!where.isEmpty()) {
      return filtered(window, QueryRequest.newBuilder().setK(Limits.RANKED_KEYS));
    }
    GetTopKResponse best = top(window.metric(), selector(window), Limits.RANKED_KEYS);
    return new Page(
        best.getLabel(),
        best.getItemsList().stream()
            .map(
                item ->
                    RankedRow.newBuilder()
                        .setRank(item.getRank())
                        .setKey(item.getKey())
                        .setCount(item.getCount())
                        .build())
            .toList(),
        "");
  }

  /**
   * A page of a whole ranking.
   *
   * @param token empty for the first
   */
  Page page(MetricWindow window, String token) {
    if (!where.isEmpty()) {
      return filtered(
          window, QueryRequest.newBuilder().setPageSize(Limits.RANKED_KEYS).setPageToken(token));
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

  private Page filtered(MetricWindow window, QueryRequest.Builder rows) {
    QueryRequest request =
        rows.setNamespace(namespace)
            .setMetric(window.metric())
            .setWindow(selector(window))
            .addAllWhere(where)
            .setRankKeys(true)
            .setRequireComplete(true)
            .build();
    QueryResponse page =
        connection.callWithin(
            retryTimeout,
            QueryServiceGrpc.newBlockingStub(connection.channel()),
            rpc -> rpc.query(request),
            onWaiting);
    return new Page(
        page.getLabel(),
        page.getTotal().getRowsList().stream()
            .map(
                row ->
                    RankedRow.newBuilder()
                        .setRank(row.getRank())
                        .setKey(row.getKey())
                        .setCount(row.getCount())
                        .build())
            .toList(),
        page.getNextPageToken());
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
    Timestamp time = ProtoTimes.timestamp(window.startMillis());
    return WindowSelector.newBuilder()
        .setWindow(Windows.window(window.level()))
        .setTime(time)
        .build();
  }
}
