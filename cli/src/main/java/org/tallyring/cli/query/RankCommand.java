package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.output.Console;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "rank",
    description = {
      "Shows the rank of a key among all keys.",
      "Not available for heavy_hitters metrics, which do not hold every key."
    },
    footer = {
      "",
      "Examples:",
      "  tally rank sku-17",
      "  tally rank sku-17 --neighbors 3 --output tsv",
      "  tally rank sku-17 --window day --at current --compare week",
      "  tally rank sku-17 --metric views --by country",
      "  tally rank sku-17 --step day --last 7d"
    })
public final class RankCommand extends QueryCommand {

  @Parameters(paramLabel = "KEY", description = "The key.")
  private String key = "";

  public RankCommand(Console console) {
    super(console, QueryForm.RANK);
  }

  @Override
  QueryRequest.Builder request() {
    return options.parse(options.values(), ByteString.copyFrom(NameArguments.key(key)));
  }
}
