package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.EncodingOption;
import org.tallyring.cli.option.NameChecks;
import org.tallyring.cli.output.Console;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.files.InputFile;
import org.tallyring.files.KeyFile;
import org.tallyring.files.Rejections;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.plan.DirectLookups;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "count",
    description = "Shows the counts of keys, in the given order.",
    footer = {
      "",
      "Examples:",
      "  tally count sku-17 sku-18",
      "  tally count --metric purchases --window month --at 2012-07 sku-17",
      "  tally count --last 24h sku-17",
      "  tally count --start 2012-07-01 --end 2012-07-15 sku-17",
      "  tally count --metric views --by country sku-17",
      "  cut -f1 products.tsv | tally count --from - --output tsv"
    })
public final class CountCommand extends QueryCommand {

  /** Keys per request; the API allows 10,000. */
  private static final int BATCH = 5_000;

  /** A placeholder for the keys while the options are validated. */
  private static final ByteString ANY_KEY = ByteString.copyFromUtf8("key");

  @Mixin private EncodingOption encoding = new EncodingOption();

  @Parameters(paramLabel = "KEY", arity = "0..*", description = "The keys.")
  private List<String> keys = new ArrayList<>();

  @Option(
      names = "--from",
      paramLabel = "FILE",
      description = "Read the keys from a file, one per line; - is standard input.")
  private @Nullable String from;

  @Option(names = "--exact-keys", description = "Keep the whitespace around the keys in the file.")
  private boolean exactKeys;

  private @Nullable InputFile file;

  public CountCommand(Console console) {
    super(console, QueryForm.COUNT);
  }

  @Override
  QueryRequest.Builder request() {
    if ((from == null) == keys.isEmpty()) {
      throw CliException.usage("keys: give them as KEY..., or in a file with --from FILE");
    }
    keys.forEach(NameChecks::key);
    QueryRequest.Builder request = options.parse(options.values(), ANY_KEY);
    file = from == null ? null : InputFile.of(from, console.in());
    return request;
  }

  @Override
  int run(ServerConnection connection, QueryRequest request) {
    if (!DirectLookups.isPlain(request.toBuilder().clearKeys())) {
      // Released combinations of --by and --where have no key column.
      boolean keyed =
          file != null
              || !DirectLookups.isPlain(request.toBuilder().clearKeys().clearBy().clearWhere());
      ResultPrinter printer = new ResultPrinter(console, format);
      int exitCode =
          forEachKey(
              key -> {
                QueryRequest ofKey = withKey(request, key);
                printer.printPart(ofKey, query(connection, ofKey), keyed);
              });
      printer.finish();
      return printer.exitCode() == ExitCode.DONE ? exitCode : printer.exitCode();
    }
    CountPrinter printer = CountPrinter.of(format, console.out(), request);
    Optional<GetCountsRequest> lookup = DirectLookups.counts(request);
    return lookup.isPresent()
        ? printBatches(connection, lookup.get(), printer)
        : printEach(connection, request, printer);
  }

  private static QueryRequest withKey(QueryRequest request, ByteString key) {
    return (request.getKeysCount() > 0
            ? request.toBuilder().setKeys(0, key)
            : request.toBuilder().setRankOf(key))
        .build();
  }

  private int printBatches(
      ServerConnection connection, GetCountsRequest lookup, CountPrinter printer) {
    Batches batches = new Batches(connection, lookup, printer);
    int exitCode = forEachKey(batches::add);
    batches.send();
    printer.finish();
    RequestChecks.ignoredAt(lookup.getWindow()).ifPresent(console::note);
    if (batches.missing > 0) {
      console.note(
          batches.missing
              + " keys are omitted because their ranges have no owner; check `tally"
              + " ranges`, then retry");
      return ExitCode.FAILED;
    }
    return exitCode;
  }

  /** Prints plain counts of a time that has no direct lookup, in the same layout. */
  private int printEach(ServerConnection connection, QueryRequest request, CountPrinter printer) {
    Set<String> notes = new LinkedHashSet<>();
    int exitCode =
        forEachKey(
            key -> {
              QueryResponse response = query(connection, withKey(request, key));
              notes.addAll(response.getNotesList());
              printer.print(
                  GetCountsResponse.newBuilder()
                      .setLabel(response.getLabel())
                      .addCounts(
                          KeyCount.newBuilder()
                              .setKey(key)
                              .setCount(response.getTotal().getCount()))
                      .build());
            });
    printer.finish();
    notes.forEach(console::note);
    return exitCode;
  }

  /** Passes each valid key to an action, and returns the exit code of reading them. */
  private int forEachKey(Consumer<ByteString> action) {
    if (file == null) {
      keys.forEach(key -> action.accept(ByteString.copyFromUtf8(key)));
      return ExitCode.DONE;
    }
    Rejections rejections = new Rejections(console.err(), "");
    try {
      KeyFile.read(
          file,
          exactKeys,
          encoding.charset(),
          rejections,
          key -> action.accept(ByteString.copyFrom(key)));
    } catch (IOException e) {
      throw CliException.failed("cannot read " + from + ": " + e.getMessage(), e);
    }
    return rejections.count() > 0 ? ExitCode.INPUT_REJECTED : ExitCode.DONE;
  }

  /** Looks keys up in batches and prints their counts. */
  private static final class Batches {
    private final ServerConnection connection;
    private final GetCountsRequest.Builder batch;
    private final CountPrinter printer;
    private long missing;

    Batches(ServerConnection connection, GetCountsRequest lookup, CountPrinter printer) {
      this.connection = connection;
      this.batch = lookup.toBuilder().clearKeys();
      this.printer = printer;
    }

    void add(ByteString key) {
      if (batch.addKeys(key).getKeysCount() == BATCH) {
        send();
      }
    }

    void send() {
      if (batch.getKeysCount() == 0) {
        return;
      }
      GetCountsRequest request = batch.build();
      GetCountsResponse response =
          connection.call(
              CounterServiceGrpc.newBlockingStub(connection.channel()),
              stub -> stub.getCounts(request));
      missing += request.getKeysCount() - response.getCountsCount();
      printer.print(response);
      batch.clearKeys();
    }
  }
}
