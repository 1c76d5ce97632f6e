package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "anomalies",
    description = {
      "Lists the unusual hours or days of a key, or of the total, in both directions.",
      "Anomaly rules use the same score, so --min-score tries a rule on history."
    },
    footer = {"", "Examples:", "  tally anomalies sku-17 --last 7d --min-score 5"})
public final class AnomaliesCommand extends QueryCommand {

  @Parameters(
      paramLabel = "KEY",
      arity = "0..1",
      description = "The key. Default: the total of all keys.")
  private @Nullable String key;

  public AnomaliesCommand() {
    super(QueryForm.ANOMALIES);
  }

  @Override
  QueryRequest.Builder request() {
    QueryRequest.Builder request = super.request();
    return key == null ? request : request.addKeys(ByteString.copyFrom(NameArguments.key(key)));
  }
}
