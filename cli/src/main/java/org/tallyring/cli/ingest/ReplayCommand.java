package org.tallyring.cli.ingest;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableMap;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.console.TaskProgress;
import org.tallyring.cli.console.TerminalText;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.EndpointOption;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.process.Foreground;
import org.tallyring.export.archive.Archive;
import org.tallyring.export.archive.ArchiveReplay;
import org.tallyring.files.CatalogImport;
import org.tallyring.files.InputFile;
import org.tallyring.files.Preview;
import org.tallyring.files.Progress;
import org.tallyring.files.Rejections;
import org.tallyring.files.Replay;
import org.tallyring.files.ReplayPlan;
import org.tallyring.files.ReplayTarget;
import org.tallyring.files.ReplayUndo;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.S3Location;
import org.tallyring.storage.StoreException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "replay",
    aliases = "import",
    description = {
      "Imports events from files. Each row counts once: a file that was imported before resumes where its import ended. The import fails before it counts if a file has changed, or repeats the rows of another.",
      "With --attribute, the files are a catalog, whose rows set the attributes of keys. It can be imported any number of times.",
      "Invalid lines are rejected: the first five are shown, and the exit code is 3."
          + " Empty lines are skipped. COL is a column name, or a column number"
          + " starting at 1."
    },
    footer = {
      "",
      "Examples:",
      "  tally replay clicks.csv.gz --key product --time clicked_at",
      "  tally replay --create access.log",
      "  tally replay --create catalog.csv --key sku --attribute category=Category",
      "  tally replay --create --source web --follow /var/log/nginx/access.log",
      "  tally replay --create --namespace recount s3://lake/events"
    })
public final class ReplayCommand extends ConsoleCommand {

  /** Moves the cursor to the start of the line and clears it, which erases the progress bar. */
  private static final String CLEAR_LINE = "\r\u001b[K";

  /** The options that mean nothing for a catalog. */
  private static final List<String> ONLY_FOR_EVENTS =
      Splitter.on(' ')
          .splitToList(
              "--time --time-format --time-zone --at --start --end --metric --metric-column --delta --amount --sample-weight --user --event-id --label --changes --scale --strategy --round --total-rows --source --follow --again --resume --undo --dry-run --yes");

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NamespaceOption namespace = new NamespaceOption();
  @Mixin private ReplayOptions options = new ReplayOptions();
  @Mixin private ArchiveReplayOptions archive = new ArchiveReplayOptions();
  @Mixin private OutputOption output = new OutputOption();
  @Mixin private Confirmation confirmation = new Confirmation();
  @Mixin private EndpointOption endpoint = new EndpointOption();

  @Parameters(
      paramLabel = "FILE",
      arity = "1..*",
      description =
          "The files; - is standard input. gzip, zip, bzip2, xz and zstd are decompressed. Or the directory or s3:// URL of an event archive, which needs no mapping.")
  private List<String> files = new ArrayList<>();

  @Option(
      names = "--preview",
      description =
          "Show the first events and the number of events per day, without connecting"
              + " to a server.")
  private boolean preview;

  @Option(
      names = "--create",
      description =
          "Create the namespace, metrics and attributes if they are missing, and retain the days of rows older than 400 days.")
  private boolean create;

  @Option(
      names = "--source",
      paramLabel = "NAME",
      description =
          "The name of the system that writes the files. Files of different sources are not compared. A pipe or a followed file resumes only if it has a source.")
  private @Nullable String source;

  @Option(
      names = "--follow",
      description = "With --source: follow the file as it grows and is rotated, until Ctrl-C.")
  private boolean follow;

  @Option(
      names = "--undo",
      description =
          "Undo an import, given the same files and options. The files can"
              + " then be imported again.")
  private boolean undo;

  @Option(
      names = "--deadline",
      paramLabel = "SPAN",
      defaultValue = "10m",
      description =
          "The time to retry an unacknowledged request before the import fails."
              + " Default: ${DEFAULT-VALUE}.")
  private String deadline = "10m";

  @Override
  public void run() {

    Duration limit = DurationOption.positive("--deadline", deadline);
    String namespaceName = namespace.name();

    boolean showsProgress = console.terminal().err();
    Rejections rejections =
        new Rejections(line -> {
          console.err().print(showsProgress ? CLEAR_LINE : "");
          console.printEscaped(line);
        });
    ReplayTarget target =
        new ReplayTarget(
            server.address(),
            server.timeouts(),
            server.login(),
            namespaceName,
            source,
            create && !undo,
            limit,
            this::note);
    if (files.stream().anyMatch(name -> S3Location.isUrl(name) || Archive.isIn(name))) {
      replayArchive(target, rejections);
      return;
    }
    endpoint.requireAbsent();
    archive.requireAbsent();
    ReplayPlan plan = options.plan(archive);
    List<InputFile> inputs = files.stream().map(name -> InputFile.of(name, console.in())).toList();
    if (plan.columns().isCatalog()) {
      importCatalog(plan, inputs, target, rejections);
      return;
    }
    if (undo) {
      undo(plan, inputs, target);
      return;
    }
    if (confirmation.isGiven()) {
      throw CliException.usage(
          "--dry-run and --yes need --undo; --preview shows what an import would count");
    }
    if (follow) {
      follow(plan, rejections, target);
      return;
    }
    if (source != null && !inputs.stream().allMatch(InputFile::isRegular)) {
      note(
          "--source recognizes a pipe only by its first lines. If it joins several logs, lines that an earlier import had are counted twice. Give the files one by one, as arguments");
    }
    Preview previewResult =
        preview ? new Preview(source, rejections, InstantSource.system()) : null;
    Replay.Totals totals;
    try (Progress progress = showsProgress ? new ReplayProgress(inputs) : Progress.SILENT) {
      Replay replay = new Replay(plan, rejections, progress, Instant.now(), this::note);
      replay.check(inputs);
      totals = previewResult == null ? target.replay(replay) : previewResult.of(replay);
    }
    if (totals.duplicate() > 0 && source == null && plan.columns().eventId() == null) {
      note("the duplicates were counted by an earlier import; --again counts a file once more");
    }
    if (totals.failure() != null && plan.again()) {
      note("to resume this import, run the command without --again");
    }
    exitCode = report(previewResult, totals, rejections);
  }

  private void importCatalog(
      ReplayPlan plan, List<InputFile> inputs, ReplayTarget target, Rejections rejections) {
    for (String option : ONLY_FOR_EVENTS) {
      if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
        throw CliException.usage(
            option + " cannot be used with --attribute, because a catalog has no events");
      }
    }
    CatalogImport catalog =
        new CatalogImport(plan, options.splits(), inputs, rejections, this::note);
    CatalogPreview first = new CatalogPreview(catalog.attributes());
    Replay.Totals totals;
    try (Progress progress =
        console.terminal().err() ? new ReplayProgress(inputs) : Progress.SILENT) {
      totals = preview ? catalog.preview(progress, first::add) : catalog.run(progress, target);
    }
    if (totals.duplicate() > 0) {
      note("the duplicates are stale: their keys have had higher versions");
    }
    if (preview) {
      first.print(output.format(), console, totals, rejections.count());
      exitCode = exitCode(totals, rejections);
    } else {
      exitCode = report(null, totals, rejections);
    }
  }

  private void replayArchive(ReplayTarget target, Rejections rejections) {
    CommandSpec mapping = Objects.requireNonNull(spec.mixins().get("options"));
    if (files.size() > 1
        || preview
        || follow
        || undo
        || source != null
        || confirmation.isGiven()
        || spec.commandLine().getParseResult().matchedOptions().stream()
            .anyMatch(mapping.options()::contains)) {
      throw CliException.usage(
          "an event archive cannot be used with other files, a mapping, --preview, --source, --follow, --undo, --dry-run or --yes");
    }
    ArchiveReplay replay;
    Replay.Totals totals;
    try (ObjectStore store = endpoint.store("FILE", files.get(0), console).get();
        TaskProgress progress = console.progress("replaying", "rows")) {
      replay = new ArchiveReplay(store, target, archive.settings(), rejections, progress::at);
      totals = replay.run();
    } catch (IOException e) {
      throw CliException.failed(
          "cannot read "
              + files.get(0)
              + ": "
              + StoreException.explain(e)
              + ", then run the replay again",
          e);
    }
    exitCode = report(null, totals, rejections);
    if (exitCode == ExitCode.DONE && replay.omittedRows()) {
      exitCode = ExitCode.INPUT_REJECTED;
    }
  }

  private void follow(ReplayPlan plan, Rejections rejections, ReplayTarget target) {
    if (source == null
        || files.size() != 1
        || files.get(0).equals("-")
        || preview
        || plan.again()) {
      throw CliException.usage(
          "--follow needs --source and exactly one file, and cannot be used with"
              + " --preview, --again or standard input");
    }
    List<Replay.Totals> all = Collections.synchronizedList(new ArrayList<>());
    FollowedReplay followed =
        new FollowedReplay(
            Path.of(files.get(0)),
            target,
            () -> new Replay(plan, rejections, Progress.SILENT, Instant.now(), this::note),
            all::add);
    Foreground.run(
        () -> {
          followed.close();
          report(null, Replay.Totals.sum(all), rejections);
        },
        followed.end());
  }

  private void undo(ReplayPlan plan, List<InputFile> inputs, ReplayTarget target) {
    if (follow || preview || !inputs.stream().allMatch(InputFile::isRegular)) {
      throw CliException.usage(
          "--undo needs regular files, and cannot be used with --follow or --preview");
    }
    long undone;
    try (ReplayUndo importer = new ReplayUndo(target, plan)) {
      long counted = silently(inputs, importer::check);
      if (counted == 0) {
        note(
            "nothing from these files is counted in their metrics "
                + (source == null ? "without a --source" : "under source " + source));
      }
      confirmation.require(
          console, () -> counted == 0 ? null : "Undoing " + counted + " increments.");
      undone = confirmation.isDryRun() ? counted : silently(inputs, importer::takeBack);
    }
    console.print(
        output.format(),
        (confirmation.isDryRun() ? "would undo " : "undone ") + undone,
        List.of(undone),
        ImmutableMap.of("dry_run", confirmation.isDryRun(), "undone", undone));
  }

  /** Reads the files without the notes and rejected lines that their import has reported. */
  private long silently(List<InputFile> inputs, ToLongFunction<Function<ReplayPlan, Replay>> pass) {
    try (Progress progress =
        console.terminal().err() ? new ReplayProgress(inputs) : Progress.SILENT) {
      return pass.applyAsLong(plan -> {
        Rejections unreported = new Rejections(line -> {});
        Replay replay = new Replay(plan, unreported, progress, Instant.now(), note -> {});
        replay.checkForUndo(inputs);
        return replay;
      });
    }
  }

  private int report(@Nullable Preview previewResult, Replay.Totals totals, Rejections rejections) {
    @Nullable String timeWarning = totals.timeWarning();
    if (timeWarning != null) {
      console.note(timeWarning);
    }
    new ReplayPrinter(output.format(), console).print(previewResult, totals, rejections.count());
    return exitCode(totals, rejections);
  }

  private int exitCode(Replay.Totals totals, Rejections rejections) {
    @Nullable String failure = totals.failure();
    if (failure != null) {
      console.note(TerminalText.of(failure));
      return ExitCode.FAILED;
    }
    return rejections.count() > 0 ? ExitCode.INPUT_REJECTED : ExitCode.DONE;
  }

  private void note(String message) {
    if (console.terminal().err()) {
      console.err().print(CLEAR_LINE);
    }
    console.note(TerminalText.of(message));
  }
}
