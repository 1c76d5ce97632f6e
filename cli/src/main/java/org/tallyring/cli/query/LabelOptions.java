package org.tallyring.cli.query;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.NameChecks;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.GetBreakdownRequest;
import picocli.CommandLine.Option;

/** What a count has to do with labels. */
final class LabelOptions {

  @Option(
      names = "--by",
      paramLabel = "LABEL",
      description = "Show how the count spreads over the values of a label: country.")
  private @Nullable String by;

  @Option(
      names = "--where",
      paramLabel = "LABEL=VALUE",
      description =
          "Count only what has such a value: country=DE; none stands for no value. More than one"
              + " must all hold.")
  private List<String> where = new ArrayList<>();

  /**
   * What else can be asked where nothing has the values that were asked for. Any text may be one:
   * {@code country=>DE} is about the value {@code >DE}, though it may well be a typing error.
   */
  static String adviceWhereNothingHas(Map<String, String> values) {
    TreeMap<String, String> labels = new TreeMap<>(values);
    return "nothing was counted with "
        + labels.entrySet().stream()
            .map(label -> label.getKey() + "=" + label.getValue())
            .collect(Collectors.joining(","))
        + " in this time; --by "
        + labels.firstKey()
        + " shows which values there are, as they have to be written";
  }

  /** Whether any is given. */
  boolean isGiven() {
    return by != null || !where.isEmpty();
  }

  /** Whether a count is to be spread over the values of a label. */
  boolean isSpread() {
    return by != null;
  }

  /** The name of a label. The cluster knows which there are, and names them if this is none. */
  static String name(String by) {
    return by.isEmpty() ? NameChecks.checked("--by", by) : by;
  }

  /**
   * The values that are counted, by their labels.
   *
   * @throws CliException if they are malformed
   */
  Map<String, String> values() {
    return labels(where);
  }

  /**
   * Adds them to a question.
   *
   * @throws CliException if they are malformed
   */
  GetBreakdownRequest.Builder addTo(GetBreakdownRequest.Builder request) {
    if (by != null) {
      request.setBy(name(by));
    }
    return request.putAllLabels(labels(where));
  }

  /**
   * The values of labels that conditions name.
   *
   * @throws CliException if one is malformed, or a label has two values
   */
  static Map<String, String> labels(List<String> where) {
    Map<String, String> labels = Map.of();
    try {
      for (String condition : where) {
        labels = CriterionText.both(labels, CriterionText.labels(condition));
      }
    } catch (IllegalArgumentException malformed) {
      throw CliException.usage("--" + malformed.getMessage());
    }
    return labels;
  }
}
