package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.output.Console;
import org.tallyring.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Selections;
import org.tallyring.query.plan.DirectLookups;
import org.tallyring.query.text.QueryForm;
import org.tallyring.topology.window.BucketWidth;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "series",
    description = {
      "Shows the counts of a key, or the total of all keys, step by step.",
      "Each step is counted as a whole. A step in progress has its count so far."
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

  public SeriesCommand(Console console) {
    super(console, QueryForm.SERIES);
  }

  @Override
  QueryRequest.Builder request() {
    QueryRequest.Builder request =
        options.parse(
            options.values(),
            key == null ? ByteString.EMPTY : ByteString.copyFrom(NameArguments.key(key)));
    DirectLookups.series(request.build()).ifPresent(SeriesCommand::checkPeriod);
    return request;
  }

  /** An empty or too long period is a usage error. Only the server knows the base resolution. */
  private static void checkPeriod(GetSeriesRequest series) {
    if (series.getStep() != Window.WINDOW_BUCKET) {
      try {
        Selections.period(series, BucketWidth.MINUTE, System.currentTimeMillis());
      } catch (StatusRuntimeException invalid) {
        throw CliException.usage(String.valueOf(invalid.getStatus().getDescription()));
      }
    }
  }

  /** Uses the direct lookup where there is one, because shards serve it too. */
  @Override
  QueryResponse query(ServerConnection connection, QueryRequest request) {
    return DirectLookups.series(request)
        .map(
            series ->
                connection.call(
                    CounterServiceGrpc.newBlockingStub(connection.channel()),
                    stub -> stub.getSeries(series)))

        // Only a query returns sampling errors.
        .filter(series -> !series.getLabel().getSampled())
        .map(series -> DirectLookups.result(request, series))
        .orElseGet(() -> super.query(connection, request));
  }
}
