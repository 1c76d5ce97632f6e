package org.tallyring.cli.query;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.option.EncodingOption;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.connection.ServerConnection;
import org.tallyring.files.InputFile;
import org.tallyring.files.KeyFile;
import org.tallyring.files.Rejections;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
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
      "  cut -f1 products.tsv | tally count --from - --output tsv"
    })
public final class CountCommand extends QueryCommand {

  /** Keys per lookup; the API allows 10,000. */
  private static final int LOOKUP_KEYS = 5_000;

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

  public CountCommand() {
    super(QueryForm.COUNT);
  }

  @Override
  QueryRequest.Builder request() {
    if ((from == null) == keys.isEmpty()) {
      throw CliException.usage("keys: give them as KEY..., or in a file with --from FILE");
    }
    keys.forEach(NameArguments::key);
    QueryRequest.Builder request = options.parse(options.values(), ANY_KEY);
    file = from == null ? null : InputFile.of(from, console.in());
    return request;
  }

  @Override
  int run(ServerConnection connection, QueryRequest request) {
    Output output =
        DirectLookups.isPlain(request.toBuilder().clearKeys())
            ? new Rows(connection, request)
            : new Reports(connection, request);
    List<ByteString> batch = new ArrayList<>();
    int readCode =
        forEachKey(key -> {
          batch.add(key);
          if (batch.size() == output.batchSize()) {
            output.print(batch);
            batch.clear();
          }
        });
    if (!batch.isEmpty()) {
      output.print(batch);
    }
    return output.finish() ? readCode : ExitCode.FAILED;
  }

  /** Passes each valid key to an action, and returns the exit code of reading them. */
  private int forEachKey(Consumer<ByteString> action) {
    if (file == null) {
      keys.forEach(key -> action.accept(ByteString.copyFromUtf8(key)));
      return ExitCode.DONE;
    }
    Rejections rejections = new Rejections(console::printEscaped);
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

  /** Queries and prints the keys, with one call per batch. */
  private interface Output {
    int batchSize();

    void print(List<ByteString> batch);

    /** Completes the output, and returns whether it includes all ranges. */
    boolean finish();
  }

  /**
   * Prints a report per key. Each has its own metadata and unknown count, which a response for
   * several keys lacks.
   */
  private final class Reports implements Output {
    private final ServerConnection connection;
    private final QueryRequest request;
    private final ResultPrinter printer = new ResultPrinter(console, format);

    Reports(ServerConnection connection, QueryRequest request) {
      this.connection = connection;
      this.request = request;
    }

    @Override
    public int batchSize() {
      return 1;
    }

    @Override
    public void print(List<ByteString> batch) {
      QueryRequest.Builder ofKey = request.toBuilder();
      QueryRequest query =
          (request.getKeysCount() > 0
                  ? ofKey.setKeys(0, batch.get(0))
                  : ofKey.setRankOf(batch.get(0)))
              .build();
      // Released combinations of --by and --where have no key column.
      boolean keyed =
          file != null
              || !DirectLookups.isPlain(request.toBuilder().clearKeys().clearBy().clearWhere());
      printer.printPart(query, query(connection, query), keyed);
    }

    @Override
    public boolean finish() {
      printer.finish();
      return printer.exitCode() == ExitCode.DONE;
    }
  }

  /** Prints one row per key. */
  private final class Rows implements Output {
    private final ServerConnection connection;
    private final QueryRequest request;
    private final Optional<GetCountsRequest> lookup;
    private final CountPrinter printer;
    private final Set<String> notes = new LinkedHashSet<>();
    private long missing;

    Rows(ServerConnection connection, QueryRequest request) {
      this.connection = connection;
      this.request = request;
      lookup = DirectLookups.counts(request);
      printer = CountPrinter.of(format, console.out(), request);
      RequestChecks.ignoredAt(request.getWindow()).ifPresent(notes::add);
    }

    @Override
    public int batchSize() {
      return lookup.isPresent() ? LOOKUP_KEYS : Limits.RANKED_KEYS;
    }

    @Override
    public void print(List<ByteString> batch) {
      GetCountsResponse response =
          lookup.map(template -> lookUp(template, batch)).orElseGet(() -> scan(batch));
      missing += batch.size() - response.getCountsCount();
      printer.print(response);
    }

    private GetCountsResponse lookUp(GetCountsRequest template, List<ByteString> batch) {
      return connection.call(
          CounterServiceGrpc.newBlockingStub(connection.channel()),
          stub -> stub.getCounts(template.toBuilder().clearKeys().addAllKeys(batch).build()));
    }

    /** A ranking omits counts of 0. It must be complete, so that no other key is absent. */
    private GetCountsResponse scan(List<ByteString> batch) {
      QueryResponse ranking =
          query(
              connection,
              request.toBuilder()
                  .clearKeys()
                  .addAllKeys(batch)
                  .setRankKeys(true)
                  .setK(batch.size())
                  .setRequireComplete(true)
                  .build());
      notes.addAll(ranking.getNotesList());
      Map<ByteString, Long> counts =
          ranking.getTotal().getRowsList().stream()
              .collect(Collectors.toMap(QueryRow::getKey, QueryRow::getCount));
      GetCountsResponse.Builder response =
          GetCountsResponse.newBuilder().setLabel(ranking.getLabel());
      batch.forEach(key ->
          response
              .addCountsBuilder()
              .setKey(key)
              .setCount(counts.getOrDefault(key, 0L))
              .setAbsent(ranking.getLabel().getValues() && !counts.containsKey(key)));
      return response.build();
    }

    @Override
    public boolean finish() {
      printer.finish();
      notes.forEach(console::note);
      if (missing > 0) {
        console.note(
            missing
                + " keys are omitted because their ranges have no owner; check `tally ranges`, then retry");
      }
      return missing == 0;
    }
  }
}
