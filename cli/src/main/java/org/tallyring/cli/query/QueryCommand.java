package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.criterion.QueryEcho;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** Parses the options of a {@link QueryForm}, runs the query and prints its result. */
public abstract class QueryCommand extends ConsoleCommand {
  final QueryOptions options;
  private final QueryForm form;
  private final MetricOption metric = new MetricOption();

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Option(
      names = "--output",
      paramLabel = "FORMAT",
      defaultValue = "table",
      description =
          "The output format: table, tsv (no header), csv (with a header) or json."
              + " Default: ${DEFAULT-VALUE}.")
  ResultFormat format = ResultFormat.TABLE;

  QueryCommand(QueryForm form) {
    this.form = form;
    this.options = new QueryOptions(form);
  }

  /** The command with the options of its form. */
  public final CommandLine commandLine() {
    CommandSpec command = CommandSpec.forAnnotatedObject(this);
    options.addTo(command);
    if (hasMetric()) {
      command.addMixin("metric", CommandSpec.forAnnotatedObject(metric));
    }
    return new CommandLine(command);
  }

  /** A funnel has no --metric option, because its steps name its metrics. */
  private boolean hasMetric() {
    return form != QueryForm.FUNNEL;
  }

  @Override
  public final void run() {
    QueryRequest.Builder request = request().setNamespace(namespace.name());
    try (ServerConnection connection = server.connection()) {
      if (hasMetric()) {
        request.setMetric(metric.name(connection, request.getNamespace()));
      }
      exitCode = run(connection, request.build());
    }
  }

  /**
   * The query without its namespace and metric. Reports usage errors before any connection is made.
   */
  QueryRequest.Builder request() {
    return options.parse(options.values(), ByteString.EMPTY);
  }

  /** Runs the query, prints its result and returns the exit code. */
  int run(ServerConnection connection, QueryRequest request) {
    ResultPrinter printer = new ResultPrinter(console, format);
    printer.print(request, query(connection, request));
    return printer.exitCode();
  }

  QueryResponse query(ServerConnection connection, QueryRequest request) {
    QueryResponse response =
        connection.call(
            QueryServiceGrpc.newBlockingStub(connection.channel()),
            stub -> QueryEcho.checked(request, stub.query(request)));
    connection.requireSupportedRelease();
    return response;
  }
}
