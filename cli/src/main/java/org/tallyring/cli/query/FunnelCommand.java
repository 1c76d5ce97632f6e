package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "funnel",
    description = {
      "Shows how many users were active in several metrics, in order.",
      "The namespace must be keyed by user. Steps in the same bucket count as in order; UNCERTAIN is the number of users that this affects."
    },
    footer = {"", "Examples:", "  tally funnel view,purchase --last 7d --where country=DE"})
public final class FunnelCommand extends QueryCommand {

  @Parameters(
      paramLabel = "METRICS",
      arity = "0..1",
      description =
          "The steps: 2 to 8 metrics, comma-separated. Each repetition of a metric needs one more count.")
  private @Nullable String steps;

  public FunnelCommand() {
    super(QueryForm.FUNNEL);
  }

  @Override
  QueryRequest.Builder request() {
    Map<String, List<String>> values = options.values();
    if (steps != null && values.put("steps", List.of(steps)) != null) {
      throw CliException.usage("--steps cannot be used with the argument METRICS");
    }
    return options.parse(values, ByteString.EMPTY);
  }
}
