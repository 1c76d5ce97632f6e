package org.tallyring.query.text;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableSet;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.plan.QueryErrors;
import org.tallyring.query.plan.QueryValidator;
import org.tallyring.query.plan.RequestChecks;

/** A kind of query as a REST route and a command offer it: its parameters and their defaults. */
public enum QueryForm {
  /** The top keys or label values. */
  TOP(
      "window last at align start end where key prefix contains search except filter_scope by step top include show score keys compare k order zeros ties"),
  /** The sum over keys. */
  TOTAL(
      "window last at align start end where prefix contains search except by include score keys compare k order zeros ties"),
  /** The count of one key, or those of the keys in the parameter {@code key}. */
  COUNT(
      "window last at align start end where by include show score compare k order zeros ties neighbors"),
  /** The rank of one key or label value, or the ranks of the keys in the parameter {@code key}. */
  RANK(
      "window last at align start end where prefix contains search except by value within levels step include show score compare order zeros ties neighbors"),
  /** A page of the whole ranking. */
  RANKING(
      "window last at align start end where key prefix contains search except by include show score keys compare order zeros ties page_size page_token offset"),
  /** The counts of one key or of all, step by step. */
  SERIES(
      "step window last at start end where prefix contains search except by include show score keys compare k order zeros ties top expected"),
  /** The unusual hours or days of a key or of the total. */
  ANOMALIES("key step window last at start end where prefix contains search except k min_score"),
  /** The keys or label values that rise or fall most. */
  TRENDING(
      "window at where prefix contains search except by include show keys k order ties min_count baseline_hours"),
  /** Keys by their first and later active steps. */
  COHORTS("step window last at start end where prefix contains search except"),
  /** Keys that were active in several metrics in order. */
  FUNNEL("steps order window last at align start end where prefix contains search except"),
  /** Any query. */
  QUERY(
      "metric key window last at align start end where prefix contains search except filter_scope by step top include show score keys compare k order zeros ties rank_of ranks_of counts_of within levels value neighbors page_size page_token offset trending min_count baseline_hours expected anomalies min_score cohorts steps");

  /** The parameters that may be given more than once. */
  public static final ImmutableSet<String> REPEATABLE =
      ImmutableSet.of(
          "where", "include", "show", "by", "key", "except", "ranks_of", "counts_of", "steps");

  private static final Duration DEFAULT_SERIES_LENGTH = Duration.ofDays(1);

  private final ImmutableList<String> parameters;

  QueryForm(String parameters) {
    this.parameters =
        ImmutableList.copyOf(
            Splitter.on(' ').split(parameters + " allow_partial require_complete"));
  }

  /** The names of its parameters. */
  public List<String> parameters() {
    return parameters;
  }

  /**
   * Parses parameters, of which the caller has checked that they belong to this form.
   *
   * @param key the key of a count, rank or series; empty otherwise
   * @throws io.grpc.StatusRuntimeException INVALID_ARGUMENT, with a message that starts with a
   *     parameter's name
   */
  public QueryRequest.Builder parse(Map<String, List<String>> values, ByteString key) {
    QueryRequest.Builder request = new QueryParameters(values).parse();
    boolean grouped = request.getByCount() > 0;
    switch (this) {
      case TOP -> {
        request.setRankKeys(!grouped);
        if (request.getKeysCount() > 0 && !request.hasK()) {
          request.setK(Limits.RANKED_KEYS);
        }
      }
      case TOTAL -> {
        if (grouped && !request.hasK() && !QueryParameters.groupsOnlyByTime(request)) {
          request.setK(Limits.RANKED_KEYS);
        }
      }
      // A count is compared together with its rank.
      case COUNT -> {
        if (request.getKeysCount() > 0) {
          request.setEachKey(true);
        } else if (RequestChecks.isCompared(request) && !grouped) {
          request.setRankOf(key);
        } else {
          request.addKeys(key);
        }
      }
      case RANK -> {
        request.setRankOf(key).addAllRanksOf(request.getKeysList()).clearKeys();
        if (!RequestChecks.hasRanks(request) && !RequestChecks.hasRankOfValue(request)) {
          throw QueryErrors.invalid(
              ErrorReason.ERROR_REASON_BAD_KEY,
              "key",
              "none",
              "a key, or a label value with by and value");
        }
      }
      case RANKING -> {
        if (!request.hasPageSize()) {
          request.setPageSize(QueryValidator.DEFAULT_PAGE_SIZE);
        }
      }
      case SERIES -> series(key.isEmpty() ? request : request.addKeys(key));
      case ANOMALIES -> request.getAnomaliesBuilder();
      case TRENDING -> request.getTrendBuilder();
      case COHORTS ->
          request
              .setCohorts(true)
              .setStep(
                  request.getStep() == Window.WINDOW_UNSPECIFIED
                      ? Window.WINDOW_MONTH
                      : request.getStep());
      case FUNNEL -> {
        if (request.getFunnelCount() == 0) {
          throw QueryErrors.invalid("steps", "none", "2 to 8 metrics");
        }
      }
      case QUERY -> {}
    }
    if (request.hasAnomalies() && request.getStep() == Window.WINDOW_UNSPECIFIED) {
      request.setStep(Window.WINDOW_HOUR);
    }
    RequestChecks.check(request.build());
    return request;
  }

  /**
   * A series has an automatic step, and is of the day before its end unless its steps are longer
   * than that.
   */
  private static void series(QueryRequest.Builder request) {
    if (request.getStep() == Window.WINDOW_UNSPECIFIED) {
      request.setStep(Window.WINDOW_HOUR).setAutoStep(true);
    }
    WindowSelector.Builder window = request.getWindowBuilder();
    if (window.getWindow() == Window.WINDOW_UNSPECIFIED
        && !window.hasLast()
        && !window.hasStartTime()
        && request.getStep() != Window.WINDOW_MONTH
        && Windows.period(request.getStep()).isEmpty()) {
      QueryParameters.setLast(window, DEFAULT_SERIES_LENGTH);
    }
  }
}
