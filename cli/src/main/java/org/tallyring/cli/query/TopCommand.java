package org.tallyring.cli.query;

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
      "  tally top --window day --at 2012-07-04",
      "  tally top --last 24h",
      "  tally top --score purchases/views --where 'views>=100' --order asc",
      "  tally top --metric sales --window month --compare previous --where 'sales=0,compared.sales>0' --zeros",
      "  tally top --metric views --by country,key -k 3"
    })
public final class TopCommand extends QueryCommand {

  @Option(
      names = "--watch",
      description = "Show the result again whenever it changes, until Ctrl-C.")
  private boolean watch;

  public TopCommand() {
    super(QueryForm.TOP);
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
              newest.clear().mergeFrom(message);
            }
            printer.redraw(request, newest.build());
          },
          failure -> console.note(String.valueOf(failure.getMessage())));
    }
    return printer.exitCode();
  }
}
