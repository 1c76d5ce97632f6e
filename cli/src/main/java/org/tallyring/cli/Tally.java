package org.tallyring.cli;

import io.grpc.netty.shaded.io.netty.util.internal.logging.InternalLoggerFactory;
import io.grpc.netty.shaded.io.netty.util.internal.logging.JdkLoggerFactory;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.alert.EventsCommand;
import org.tallyring.cli.alert.IncidentsCommand;
import org.tallyring.cli.alert.ThresholdCommand;
import org.tallyring.cli.alert.WebhookCommand;
import org.tallyring.cli.audit.LogCommand;
import org.tallyring.cli.audit.RepairCommand;
import org.tallyring.cli.audit.VerifyCommand;
import org.tallyring.cli.backup.BackupCommand;
import org.tallyring.cli.backup.BackupsCommand;
import org.tallyring.cli.backup.RestoreCommand;
import org.tallyring.cli.bench.BenchCommand;
import org.tallyring.cli.cluster.BookiesCommand;
import org.tallyring.cli.cluster.ClusterSetCommand;
import org.tallyring.cli.cluster.DrainCommand;
import org.tallyring.cli.cluster.RangesCommand;
import org.tallyring.cli.cluster.RebalanceCommand;
import org.tallyring.cli.cluster.ShardsCommand;
import org.tallyring.cli.cluster.StatusCommand;
import org.tallyring.cli.cluster.UpgradeCommand;
import org.tallyring.cli.cluster.UsageCommand;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.console.TerminalText;
import org.tallyring.cli.export.ArchivesCommand;
import org.tallyring.cli.export.ExportCommand;
import org.tallyring.cli.ingest.KafkaCommand;
import org.tallyring.cli.ingest.RecordCommand;
import org.tallyring.cli.ingest.ReplayCommand;
import org.tallyring.cli.init.InitCommand;
import org.tallyring.cli.namespace.KeyCommand;
import org.tallyring.cli.namespace.MetricCommand;
import org.tallyring.cli.namespace.NamespaceCommand;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.query.AnomaliesCommand;
import org.tallyring.cli.query.CohortsCommand;
import org.tallyring.cli.query.CountCommand;
import org.tallyring.cli.query.FunnelCommand;
import org.tallyring.cli.query.RankCommand;
import org.tallyring.cli.query.RankingCommand;
import org.tallyring.cli.query.SeriesCommand;
import org.tallyring.cli.query.TopCommand;
import org.tallyring.cli.query.TotalCommand;
import org.tallyring.cli.query.TrendingCommand;
import org.tallyring.cli.security.TokenCommand;
import org.tallyring.cli.server.AggregatorCommand;
import org.tallyring.cli.server.BookieCommand;
import org.tallyring.cli.server.NodeCommand;
import org.tallyring.cli.server.Roles;
import org.tallyring.cli.server.ServerCommand;
import org.tallyring.cli.server.ServerRoles;
import org.tallyring.cli.server.ShardServerCommand;
import org.tallyring.cli.server.StandaloneCommand;
import org.tallyring.cli.server.ZooKeeperCommand;
import org.tallyring.cli.snapshot.SnapshotCommand;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.MappingException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;
import picocli.CommandLine.UnmatchedArgumentException;

/** Parses the command line and runs a server role or a client command. */
@Command(
    name = "tally",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Tallyring counts events by key and returns exact top-K rankings.",
      "Client commands connect to --server HOST:PORT, or to TALLY_SERVER."
    },
    versionProvider = Version.class,
    footer = {
      "",
      "Examples:",
      "  tally standalone --demo",
      "  tally record sku-17",
      "  tally replay clicks.csv.gz --key product --time clicked_at",
      "  tally top",
      "",
      "Exit codes: 0 done, 1 failed, 2 usage error, 3 done but some input was rejected.",
      "Run `tally help COMMAND` for the options of a command."
    })
public final class Tally {

  /** The long-running commands, which log for an operator. */
  private static final Set<String> SERVERS =
      Set.of("standalone", "node", "zookeeper", "bookie", "shard-server", "aggregator");

  /** The commands that may use native compression. */
  private static final Set<String> COMPRESSORS =
      Set.of("backup", "backups", "restore", "export", "replay", "kafka");

  /** The commands that need the model of all other commands. */
  private static final Set<String> NEEDS_ALL_COMMANDS = Set.of("help", "completion");

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = CommandLine.ScopeType.INHERIT,
      description = "Show this help.")
  private boolean help;

  @Option(names = "--version", versionHelp = true, description = "Show the version.")
  private boolean version;

  private Tally() {}

  /**
   * Runs a command and exits with its code. The explicit exit is needed because library threads may
   * outlive a server that has stopped cleanly.
   */
  public static void main(String[] args) {
    boolean nativeCode = NativeLibraries.chooseDirectory();
    // Set before the first logger is created, because the Logback configuration reads it.
    boolean server = args.length > 0 && SERVERS.contains(args[0]) && !hasSubcommand(args);
    // A standalone on a terminal logs only warnings, so that its output stays readable.
    boolean interactive = server && args[0].equals("standalone") && System.console() != null;
    System.setProperty("tally.log.level", server && !interactive ? "INFO" : "WARN");
    if (server) {
      // Also limits java.util.logging to warnings: gRPC logs every client with a wrong protocol.
      Logger.getLogger("").setLevel(Level.WARNING);
    } else {
      // Netty creates its logger eagerly, and initializing Logback takes longer than most queries.
      InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    }
    Console console = Console.ofProcess();
    if (hasUndecodableArgument(args)) {
      console.note(
          "cannot decode an argument in this locale; set LC_ALL to an installed UTF-8 locale");
      System.exit(ExitCode.WRONG_USAGE);
    }
    // A server continues on Java's transport, and most commands need no native code.
    if (!nativeCode && (server || (args.length > 0 && COMPRESSORS.contains(args[0])))) {
      console.note(NativeLibraries.problem());
    }
    System.exit(run(console, args));
  }

  /** Runs a command on the given streams, and returns its exit code. */
  public static int run(Console console, String... args) {
    String called = args.length == 0 ? "" : args[0];
    int exitCode = commandLine(console, () -> new ServerRoles(console), called).execute(args);
    console.out().flush();
    return exitCode;
  }

  /** The JVM replaces the bytes that the locale's charset lacks, which would change a key. */
  private static boolean hasUndecodableArgument(String[] args) {
    return !"UTF-8".equals(System.getProperty("sun.jnu.encoding"))
        && String.join("", args).contains("\uFFFD");
  }

  /** Whether the arguments name a server role but do not start a server. */
  private static boolean hasSubcommand(String[] args) {
    return args.length > 1 && !args[1].startsWith("-");
  }

  /**
   * Builds only the command that is called, because building all takes 0.2 s, longer than many
   * commands run.
   *
   * @param roles called only for server commands, because it loads all server classes
   * @param called the first argument; all commands are built if it is unknown or needs them
   */
  static CommandLine commandLine(Console console, Supplier<Roles> roles, String called) {
    CommandLine commandLine = new CommandLine(new Tally());
    Map<String, Supplier<Object>> commands = commands();
    Supplier<Object> only = NEEDS_ALL_COMMANDS.contains(called) ? null : commands.get(called);
    if (only != null) {
      commandLine.addSubcommand(called, only.get());
    } else {
      commands.forEach((name, command) -> commandLine.addSubcommand(name, command.get()));
    }
    Map<String, IHelpSectionRenderer> sections = new HashMap<>(commandLine.getHelpSectionMap());
    sections.put(UsageMessageSpec.SECTION_KEY_FOOTER, Tally::unwrappedFooter);
    sections.put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, CommandGroups::render);
    return commandLine
        .setHelpSectionMap(sections)
        .setOut(console.out())
        .setErr(console.err())
        // A key such as @ada must not be replaced by the contents of a file.
        .setExpandAtFiles(false)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setUsageHelpLongOptionsMaxWidth(28)
        .setExecutionStrategy(parsed -> execute(parsed, console, roles))
        .setParameterExceptionHandler((e, arguments) -> usageError(console, e))
        .setExecutionExceptionHandler((e, command, result) -> failed(console, e));
  }

  private static int execute(ParseResult parsed, Console console, Supplier<Roles> roles) {
    Integer helpExitCode = CommandLine.executeHelpRequest(parsed);
    if (helpExitCode != null) {
      return helpExitCode;
    }
    try {
      PathArguments.check(parsed);
    } catch (CliException e) {
      throw new ExecutionException(parsed.commandSpec().commandLine(), "invalid path", e);
    }
    List<CommandLine> path = parsed.asCommandLineList();
    Object called = path.get(path.size() - 1).getCommand();
    if (called instanceof ConsoleCommand command) {
      command.console = console;
    } else if (called instanceof ServerCommand command) {
      command.roles = roles.get();
    }
    return new RunLast().execute(parsed);
  }

  private static Map<String, Supplier<Object>> commands() {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("standalone", () -> new StandaloneCommand());
    commands.put("replay", () -> new ReplayCommand());
    commands.put("kafka", () -> new KafkaCommand());
    commands.put("record", () -> new RecordCommand());
    commands.put("top", () -> new TopCommand().commandLine());
    commands.put("trending", () -> new TrendingCommand().commandLine());
    commands.put("anomalies", () -> new AnomaliesCommand().commandLine());
    commands.put("rank", () -> new RankCommand().commandLine());
    commands.put("ranking", () -> new RankingCommand().commandLine());
    commands.put("total", () -> new TotalCommand().commandLine());
    commands.put("count", () -> new CountCommand().commandLine());
    commands.put("series", () -> new SeriesCommand().commandLine());
    commands.put("cohorts", () -> new CohortsCommand().commandLine());
    commands.put("funnel", () -> new FunnelCommand().commandLine());
    commands.put("export", () -> new ExportCommand());
    commands.put("archives", () -> new ArchivesCommand());
    commands.put("namespace", () -> new NamespaceCommand());
    commands.put("metric", () -> new MetricCommand());
    commands.put("key", () -> new KeyCommand());
    commands.put("threshold", () -> new ThresholdCommand());
    commands.put("webhook", () -> new WebhookCommand());
    commands.put("incidents", () -> new IncidentsCommand());
    commands.put("snapshot", () -> new SnapshotCommand());
    commands.put("backup", () -> new BackupCommand());
    commands.put("backups", () -> new BackupsCommand());
    commands.put("restore", () -> new RestoreCommand());
    commands.put("status", () -> new StatusCommand());
    commands.put("events", () -> new EventsCommand());
    commands.put("shards", () -> new ShardsCommand());
    commands.put("ranges", () -> new RangesCommand());
    commands.put("usage", () -> new UsageCommand());
    commands.put("drain", () -> new DrainCommand());
    commands.put("bookies", () -> new BookiesCommand());
    commands.put("cluster", () -> new ClusterSetCommand.Parent());
    commands.put("rebalance", () -> new RebalanceCommand());
    commands.put("verify", () -> new VerifyCommand());
    commands.put("repair", () -> new RepairCommand());
    commands.put("upgrade", () -> new UpgradeCommand());
    commands.put("log", () -> new LogCommand());
    commands.put("bench", () -> new BenchCommand());
    commands.put("token", () -> new TokenCommand());
    commands.put("init", () -> new InitCommand());
    commands.put("node", () -> new NodeCommand());
    commands.put("zookeeper", () -> new ZooKeeperCommand());
    commands.put("bookie", () -> new BookieCommand());
    commands.put("shard-server", () -> new ShardServerCommand());
    commands.put("aggregator", () -> new AggregatorCommand());
    commands.put("completion", () -> new CompletionCommand());
    commands.put("help", () -> new HelpCommand());
    commands.put("version", () -> new VersionCommand());
    return commands;
  }

  /** Does not wrap the examples, so that they can be copied. */
  private static String unwrappedFooter(Help help) {
    return String.join("\n", help.commandSpec().usageMessage().footer()) + "\n";
  }

  private static int usageError(Console console, ParameterException e) {
    String command = e.getCommandLine().getCommandSpec().qualifiedName();
    console.note(problem(e) + "; see " + command + " --help");
    return ExitCode.WRONG_USAGE;
  }

  private static String problem(ParameterException e) {
    if (!(e instanceof UnmatchedArgumentException unmatched)) {
      return oneLine(e.getMessage());
    }
    String first = unmatched.getUnmatched().get(0);
    boolean isCommand = !first.startsWith("-") && !e.getCommandLine().getSubcommands().isEmpty();
    List<String> suggestions = unmatched.getSuggestions();
    return (isCommand ? "unknown command: " : "unexpected argument: ")
        + first
        + (suggestions.isEmpty() ? "" : " (did you mean " + suggestions.get(0) + "?)");
  }

  private static int failed(Console console, Exception e) throws Exception {
    console.out().flush();
    int exitCode =
        switch (e) {
          case CliException failure -> failure.exitCode();
          case ConnectorException failure ->
              failure.isInvalidArgument() ? ExitCode.WRONG_USAGE : ExitCode.FAILED;
          case MappingException _ -> ExitCode.WRONG_USAGE;
          // A bug: rethrow, so that the stack trace is printed.
          default -> throw e;
        };
    console.note(TerminalText.of(oneLine(e.getMessage())));
    return exitCode;
  }

  private static String oneLine(@Nullable String message) {
    return String.valueOf(message).replaceAll("\\s*[\\r\\n]+\\s*", " ");
  }
}
