package org.tallyring.cli.query;

import org.tallyring.cli.output.Console;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "top",
    description = "Shows the keys with the highest counts.",
    footer = {
      "",
      "Examples:",
      "  tally top",
      "  tally top --metric purchases -k 100 --output tsv",
      "  tally top --window day --at 2012-07-04",
      "  tally top --window hour --at current --watch",
      "  tally top --last 24h",
      "  tally top --last 1h --at 2012-07-04T07:15",
      "  tally top --start 2012-07-01 --end 2012-07-15 --prefix /blog/ --output csv",
      "  tally top --metric views --include clicks,purchases --where 'purchases>=10'",
      "  tally top --score 0.1*views+1*clicks+10*purchases",
      "  tally top --score purchases/views --where 'views>=100' --order asc",
      "  tally top --metric stock --where 'stock<=3' --order asc --zeros",
      "  tally top --metric sales --window month --compare previous --where 'sales=0,compared.sales>0' --zeros",
      "  tally top --metric views --where country=DE",
      "  tally top --metric views --by country",
      "  tally top --metric views --by country,key -k 3",
      "  tally top --window day --compare week"
    })
public final class TopCommand extends QueryCommand {

  @Option(
      names = "--watch",
      description = "Show the result again whenever it changes, until Ctrl-C.")
  private boolean watch;

  public TopCommand(Console console) {
    super(console, QueryForm.TOP);
  }

  @Override
  int run(ServerConnection connection, QueryRequest request) {
    ResultPrinter printer = new ResultPrinter(console, format);
    // Unlike the stream, this call has a timeout.
    QueryResponse first = query(connection, request);
    printer.print(request, first);
    if (watch) {
      QueryResponse.Builder newest = first.toBuilder();
      connection.follow(
          () -> QueryServiceGrpc.newBlockingStub(connection.channel()).watchQuery(request),
          message -> {
            if (message.getUnchanged()) {
              newest.setLabel(message.getLabel());
            } else {
              newest.clear().mergeFrom(requireSupported(request, message));
            }
            printer.redraw(request, newest.build());
          },
          failure -> console.note(String.valueOf(failure.getMessage())));
    }
    return printer.exitCode();
  }
}
