package org.tallyring.cli.query;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.NameChecks;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.GetTopKRequest;
import picocli.CommandLine.Option;

/** What other metrics have to do with a ranking. */
final class CriterionOptions {

  @Option(
      names = "--include",
      paramLabel = "METRICS",
      split = ",",
      description =
          "Other metrics to show beside the count, at most 8: views,purchases. A key that a metric"
              + " of heavy hitters does not hold has the count 0 there.")
  private List<String> include = new ArrayList<>();

  @Option(
      names = "--where",
      paramLabel = "CONDITION",
      description = {
        "Rank only keys whose count of a metric is such: purchases>=10. Also <=, >, < and =. To be"
            + " quoted in most shells. Not of heavy hitters.",
        "Or count only what has such a value of a label: country=DE. More than one must all hold."
      })
  private List<String> where = new ArrayList<>();

  @Option(
      names = "--score",
      paramLabel = "TERMS",
      description =
          "Rank by a weighted sum: 0.1*views+1*clicks+10*purchases. Not of heavy hitters.")
  private @Nullable String score;

  /**
   * The values of labels, for a question that nothing else can be a part of.
   *
   * @throws CliException if anything else is given
   */
  Map<String, String> onlyLabels() {
    if (!include.isEmpty() || score != null) {
      throw CliException.usage(
          "--by: given (expected: without --include and --score, as its rows are no keys)");
    }
    return LabelOptions.labels(where);
  }

  /**
   * Adds it to a question.
   *
   * @throws CliException if it is malformed
   */
  GetTopKRequest.Builder addTo(GetTopKRequest.Builder request) {
    try {
      include.forEach(metric -> request.addInclude(NameChecks.checked("--include", metric)));
      for (String condition : where) {
        CriterionText.Conditions conditions = CriterionText.conditions(condition);
        request
            .addAllWhere(conditions.filters())
            .putAllLabels(CriterionText.both(request.getLabelsMap(), conditions.labels()));
      }
      if (score != null) {
        request.addAllScore(CriterionText.score(score));
      }
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--" + e.getMessage());
    }
    return request;
  }
}
