package org.tallyring.cli.query;

import org.tallyring.cli.console.CliException;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.text.CompleteRanking;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;

@Command(
    name = "ranking",
    description = {
      "Shows the ranking of all keys, one page at a time.",
      "The token of the next page is below the table, in the JSON field next_page_token, or on standard error for tsv and csv."
    },
    footer = {
      "",
      "Examples:",
      "  tally ranking --window month --at 2012-07",
      "  tally ranking --page-size all --output csv"
    })
public final class RankingCommand extends QueryCommand {

  public RankingCommand() {
    super(QueryForm.RANKING);
  }

  @Override
  QueryRequest.Builder request() {
    if (CompleteRanking.isRequested(options.values())
        && format != ResultFormat.CSV
        && format != ResultFormat.TSV) {
      throw CliException.usage("--page-size all needs --output csv or tsv");
    }
    return super.request();
  }

  @Override
  int run(ServerConnection connection, QueryRequest request) {
    if (!CompleteRanking.isRequested(options.values())) {
      return super.run(connection, request);
    }
    ResultPrinter printer = new ResultPrinter(console, format);
    CompleteRanking ranking = new CompleteRanking(request, options.values());
    while (ranking.next().isPresent()) {
      try {
        printer.printPart(
            request,
            ranking.accept(query(connection, ranking.next().orElseThrow())),
            /* keyed= */ false);
      } catch (ConnectorException failure) {
        if (!ranking.recover(failure)) {
          throw failure;
        }
      }
    }
    printer.finish();
    return printer.exitCode();
  }
}
