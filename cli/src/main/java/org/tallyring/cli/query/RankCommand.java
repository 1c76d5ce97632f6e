package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "rank",
    description = {
      "Shows the ranks of keys among all keys, or the rank of a label value.",
      "Not available for heavy_hitters metrics."
    },
    footer = {
      "",
      "Examples:",
      "  tally rank sku-17 --neighbors 3 --output tsv",
      "  tally rank --metric views --by country --value DE"
    })
public final class RankCommand extends QueryCommand {

  @Parameters(
      paramLabel = "KEY",
      arity = "0..*",
      description =
          "The keys, at most "
              + Limits.RANKED_KEYS
              + ". Several keys exclude --neighbors, --by and --step.")
  private List<String> keys = List.of();

  public RankCommand() {
    super(QueryForm.RANK);
  }

  @Override
  QueryRequest.Builder request() {
    Map<String, List<String>> values = new HashMap<>(options.values());
    if (keys.size() == 1) {
      return options.parse(values, ByteString.copyFrom(NameArguments.key(keys.get(0))));
    }
    keys.forEach(NameArguments::key);
    values.put("key", keys);
    return options.parse(values, ByteString.EMPTY);
  }
}
