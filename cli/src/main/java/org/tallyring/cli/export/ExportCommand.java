package org.tallyring.cli.export;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.EndpointOption;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.option.TimeOption;
import org.tallyring.cli.process.Foreground;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.export.CsvFormat;
import org.tallyring.export.DirectoryTarget;
import org.tallyring.export.ExportRun;
import org.tallyring.export.ExportTarget;
import org.tallyring.export.JsonLinesFormat;
import org.tallyring.export.ParquetFormat;
import org.tallyring.export.PostgresTarget;
import org.tallyring.export.Scope;
import org.tallyring.export.archive.ArchiveExport;
import org.tallyring.proto.criterion.AttributeGrouping;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.Filter;
import org.tallyring.storage.ObjectStore;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.WindowLevel;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "export",
    description = {
      "Exports the rankings of final windows to files or PostgreSQL, each window and"
          + " revision once. Exits with 3 if counts are missing from the export.",
      "With --events, it archives every counted increment in Parquet files instead, exactly once."
    },
    footer = {
      "",
      "Examples:",
      "  tally export --format csv --to clicks",
      "  tally export --events --to s3://lake/events --namespace shop --follow",
      "  tally export --format postgres --to postgresql://tally@127.0.0.1/shop --follow"
    })
public final class ExportCommand extends ConsoleCommand {

  private static final Set<String> WINDOWS = Set.of("hour", "day", "month");
  private static final List<String> RANKING_OPTIONS =
      List.of(
          "--metric",
          "--window",
          "--start",
          "--end",
          "-k",
          "--where",
          "--by",
          "--spreadsheet",
          "--replace",
          "--password-file");
  private static final String FILTER_RULE =
      "a label filter such as country=DE, country!=DE or country in (DE,FR)";

  /** The time that the current window gets to finish at shutdown. */
  private static final long SHUTDOWN_GRACE_MILLIS = 10_000;

  enum Format {
    CSV,
    JSONL,
    PARQUET,
    POSTGRES
  }

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private OutputOption output = new OutputOption();
  @Mixin private EndpointOption endpoint = new EndpointOption();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "The output format: csv, jsonl, parquet or postgres. Required without --events.")
  private @Nullable Format format;

  @Option(
      names = "--events",
      description =
          "Archive the increments of the namespace under date=DAY/hour=HOUR. Needs admin:*.")
  private boolean events;

  @Mixin private ArchiveOptions archive = new ArchiveOptions();

  @Option(
      names = "--to",
      paramLabel = "DIR|URL",
      required = true,
      description =
          "The directory or s3://BUCKET/PREFIX, which gets one file per window. For postgres: the database, postgresql://USER@HOST:PORT/NAME.")
  private String to = "";

  @Option(
      names = "--metric",
      paramLabel = "NAME",
      split = ",",
      description = "The metrics, comma-separated. Default: all metrics of the namespace.")
  private List<String> metrics = new ArrayList<>();

  @Option(
      names = "--window",
      paramLabel = "WINDOW",
      split = ",",
      defaultValue = "hour",
      description = "The windows, comma-separated: hour, day or month. Default: ${DEFAULT-VALUE}.")
  private List<String> windows = new ArrayList<>();

  @Option(
      names = "--start",
      paramLabel = "TIME",
      description =
          "The start of the first window, or a time in it, for example 2012-07-04 or"
              + " 2012-07-04T07:15:00Z. Without an offset, in the namespace's time zone."
              + " Default: the oldest retained window.")
  private @Nullable String start;

  @Option(
      names = "--end",
      paramLabel = "TIME",
      description =
          "The end of the last window, or a time in it, in the format of --start."
              + " Default: now.")
  private @Nullable String end;

  @Option(
      names = "-k",
      paramLabel = "K",
      description = "Export only the top K keys of each window. Default: all.")
  private @Nullable Long k;

  @Option(
      names = "--where",
      paramLabel = "FILTER",
      description =
          "Export only counts with these values of labels or attributes: country=DE, country!=DE, 'country in (DE,FR)'. Repeatable; all must hold. Every exported metric must have the label.")
  private List<String> where = new ArrayList<>();

  @Option(
      names = "--by",
      paramLabel = "LABEL",
      split = ",",
      description =
          "Add a column for each of these labels or attributes, comma-separated. Each combination of values has its own ranking. Every exported metric must have the labels.")
  private List<String> by = new ArrayList<>();

  @Option(
      names = "--spreadsheet",
      description = "Start each CSV file with a UTF-8 byte order mark, which Excel needs.")
  private boolean spreadsheet;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description =
          "Read the PostgreSQL password from the first line of this file. Default: the"
              + " password in the URL, PGPASSWORD, or ~/.pgpass.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--replace",
      description =
          "Overwrite the export of another namespace or metric with the same name, such as a deleted one. Its counts are lost.")
  private boolean replace;

  @Option(
      names = "--follow",
      description = "Export new and corrected windows continuously, until Ctrl-C.")
  private boolean follow;

  @Override
  public void run() {
    for (String option : events ? RANKING_OPTIONS : ArchiveOptions.NAMES) {
      if (isGiven(option)) {
        throw CliException.usage(
            option + (events ? " cannot be used with --events" : " needs --events"));
      }
    }
    if (events) {
      archive();
      return;
    }
    if (format == null) {
      throw CliException.usage("--format", "none", "csv, jsonl, parquet or postgres; or --events");
    }
    Scope scope = scope();
    ExportTarget.Opener opener = opener(format, scope);
    try (ExportPrinter printer =
        new ExportPrinter(console, output.format(), start != null || end != null)) {
      ExportRun run = new ExportRun(server::connection, scope, opener, replace, printer);
      if (follow) {
        follow(run::follow, run::stop);
      } else {
        printer.print(run.once());
      }
      exitCode = follow || printer.isComplete() ? ExitCode.DONE : ExitCode.INPUT_REJECTED;
    }
  }

  private void archive() {
    if (format != null && format != Format.PARQUET) {
      throw CliException.usage("--events writes only --format parquet");
    }
    ArchiveExport.Settings settings = archive.settings(namespace.name(), follow);
    ArchiveExport export =
        new ArchiveExport(
            server::connection,
            directory(),
            settings,
            new ArchivePrinter(
                console,
                output.format(),
                settings.retention().isZero() ? null : archive.retentionNote()));
    if (follow) {
      follow(export::run, export::stop);
    } else {
      export.run();
    }
  }

  private void follow(Runnable run, Runnable stop) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    Thread thread =
        new Thread(
            () -> {
              try {
                run.run();
                end.complete(null);
              } catch (CliException | ConnectorException e) {
                end.completeExceptionally(e);
              } catch (RuntimeException | Error bug) {
                end.completeExceptionally(
                    CliException.failed(
                        "the export failed with an internal error; please report this bug: " + bug,
                        bug));
              }
            },
            "export");
    thread.start();
    Foreground.run(
        () -> {
          stop.run();
          thread.join(SHUTDOWN_GRACE_MILLIS);
          // The thread may be blocked on an unreachable server.
          thread.interrupt();
          thread.join();
          if (end.isCompletedExceptionally()) {
            console.note("stopped before the last update; run the export again to resume");
          }
        },
        end);
  }

  private Scope scope() {
    List<WindowLevel> levels = new ArrayList<>();
    for (String window : windows) {
      if (!WINDOWS.contains(window)) {
        throw CliException.usage("--window", window, "hour, day or month");
      }
      levels.add(WindowLevel.valueOf(window.toUpperCase(Locale.ROOT)));
    }
    if (k != null && k < 1) {
      throw CliException.usage("-k", k, "1 or more");
    }
    if (spreadsheet && format != Format.CSV) {
      throw CliException.usage("--spreadsheet needs --format csv");
    }
    if (passwordFile != null && format != Format.POSTGRES) {
      throw CliException.usage("--password-file needs --format postgres");
    }
    metrics.forEach(metric -> NameArguments.checked("--metric", metric));
    by.forEach(label -> NameArguments.checked("--by", AttributeGrouping.parse(label).name()));
    long startMillis =
        start == null
            ? WindowLevel.MIN_TIME_MILLIS
            : TimeOption.millis("--start", start, this::calendar);
    long endMillis =
        end == null ? WindowLevel.MAX_TIME_MILLIS : TimeOption.millis("--end", end, this::calendar);
    if (startMillis >= endMillis) {
      throw CliException.usage("--end", end == null ? "now" : end, "a time after --start");
    }
    return new Scope(
        namespace.name(),
        metrics,
        levels.stream().distinct().toList(),
        startMillis,
        endMillis,
        k == null ? Scope.ALL : k,
        filters(),
        by);
  }

  private Calendar calendar() {
    try (ServerConnection connection = server.connection()) {
      return Namespaces.calendar(connection.namespace(namespace.name()));
    }
  }

  private List<Filter> filters() {
    List<Filter> filters = new ArrayList<>();
    try {
      where.forEach(text -> filters.addAll(FilterText.parse(text)));
    } catch (IllegalArgumentException malformed) {
      throw CliException.usage("--where", String.join(",", where), FILTER_RULE);
    }
    for (Filter filter : filters) {
      if (FilterText.isOrdering(filter.getOperator())) {
        throw CliException.usage("--where", FilterText.format(filter), FILTER_RULE);
      }
    }
    return filters;
  }

  private ExportTarget.Opener opener(Format format, Scope scope) {
    String rows =
        scope.describeRows(
            (k == null ? "all" : "top " + k) + (spreadsheet ? ", for spreadsheets" : ""));
    return switch (format) {
      case CSV ->
          DirectoryTarget.at(directory(), new CsvFormat(spreadsheet, by), scope.namespace(), rows);
      case JSONL -> DirectoryTarget.at(directory(), new JsonLinesFormat(), scope.namespace(), rows);
      case PARQUET ->
          DirectoryTarget.at(
              directory(), new ParquetFormat(by, console::note), scope.namespace(), rows);
      case POSTGRES -> {
        endpoint.requireAbsent();
        yield PostgresTarget.at(to, passwordFile, scope.namespace(), rows);
      }
    };
  }

  private Supplier<ObjectStore> directory() {
    if (to.startsWith("postgres") && to.contains("://")) {
      throw CliException.usage("--to is a PostgreSQL URL, which needs --format postgres");
    }
    return endpoint.store("--to", to, console);
  }
}
