package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "series",
    description = {
      "Shows the counts of a key, or the total of all keys, step by step.",
      "The first and the last step are clipped to the selected time, so the steps of a sum add up to its total. A step in progress has its count so far."
    },
    footer = {
      "",
      "Examples:",
      "  tally series sku-17 --metric purchases --step day --start 2012-07-01 --end 2012-08-01",
      "  tally series --step 6h --last 7d --by key -k 5 --top overall"
    })
public final class SeriesCommand extends QueryCommand {

  @Parameters(
      paramLabel = "KEY",
      arity = "0..1",
      description = "The key. Default: the total of all keys.")
  private @Nullable String key;

  public SeriesCommand() {
    super(QueryForm.SERIES);
  }

  @Override
  QueryRequest.Builder request() {
    return options.parse(
        options.values(),
        key == null ? ByteString.EMPTY : ByteString.copyFrom(NameArguments.key(key)));
  }
}
