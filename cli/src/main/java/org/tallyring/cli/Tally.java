package org.tallyring.cli;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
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
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.server.AggregatorServer;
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
import org.tallyring.cli.export.ArchivesCommand;
import org.tallyring.cli.export.ExportCommand;
import org.tallyring.cli.ingest.KafkaCommand;
import org.tallyring.cli.ingest.RecordCommand;
import org.tallyring.cli.ingest.ReplayCommand;
import org.tallyring.cli.init.InitCommand;
import org.tallyring.cli.namespace.KeyCommand;
import org.tallyring.cli.namespace.MetricCommand;
import org.tallyring.cli.namespace.NamespaceCommand;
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
import org.tallyring.cli.server.ServerRoles;
import org.tallyring.cli.server.ShardServerCommand;
import org.tallyring.cli.server.StandaloneCommand;
import org.tallyring.cli.server.ZooKeeperCommand;
import org.tallyring.cli.snapshot.SnapshotCommand;
import org.tallyring.connection.ConnectorException;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.console.terminal.TerminalText;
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

  /** The servers that include an aggregator. */
  private static final Set<String> AGGREGATORS = Set.of("standalone", "node", "aggregator");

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
    boolean server = args.length > 0 && SERVERS.contains(args[0]) && !isRemove(args);
    // A standalone on a terminal logs only warnings, so that its output stays readable.
    boolean interactive = server && args[0].equals("standalone") && System.console() != null;
    System.setProperty("tally.log.level", server && !interactive ? "INFO" : "WARN");
    if (server) {
      // Also limits java.util.logging to warnings: gRPC logs every client with a wrong protocol.
      Logger.getLogger("").setLevel(Level.WARNING);
      if (AGGREGATORS.contains(args[0])) {
        loadAggregator();
      }
    } else {
      // Netty creates its logger eagerly, and initializing Logback takes longer than most queries.
      InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    }
    Console console = Console.ofProcess();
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

  /** Loads the aggregator's classes on another thread while this one parses the arguments. */
  private static void loadAggregator() {
    // Logging must be initialized before a second thread requests a logger.
    LoggerFactory.getILoggerFactory();
    new ThreadFactoryBuilder()
        .setNameFormat("loading")
        .setDaemon(true)
        .build()
        .newThread(AggregatorServer::preloadClasses)
        .start();
  }

  /** Whether the arguments name a server role but do not start a server. */
  private static boolean isRemove(String[] args) {
    return args.length > 1 && args[1].equals("remove");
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
    Map<String, Supplier<Object>> commands = commands(console, roles);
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
        .setExecutionStrategy(Tally::execute)
        .setParameterExceptionHandler((e, arguments) -> usageError(console, e))
        .setExecutionExceptionHandler((e, command, result) -> failed(console, e));
  }

  private static int execute(ParseResult parsed) {
    Integer helpExitCode = CommandLine.executeHelpRequest(parsed);
    if (helpExitCode != null) {
      return helpExitCode;
    }
    try {
      PathArguments.check(parsed);
    } catch (CliException e) {
      throw new ExecutionException(parsed.commandSpec().commandLine(), "invalid path", e);
    }
    return new RunLast().execute(parsed);
  }

  private static Map<String, Supplier<Object>> commands(Console console, Supplier<Roles> roles) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("standalone", () -> new StandaloneCommand(roles.get()));
    commands.put("replay", () -> new ReplayCommand(console));
    commands.put("kafka", () -> new KafkaCommand(console));
    commands.put("record", () -> new RecordCommand(console));
    commands.put("top", () -> new TopCommand(console).commandLine());
    commands.put("trending", () -> new TrendingCommand(console).commandLine());
    commands.put("anomalies", () -> new AnomaliesCommand(console).commandLine());
    commands.put("rank", () -> new RankCommand(console).commandLine());
    commands.put("ranking", () -> new RankingCommand(console).commandLine());
    commands.put("total", () -> new TotalCommand(console).commandLine());
    commands.put("count", () -> new CountCommand(console).commandLine());
    commands.put("series", () -> new SeriesCommand(console).commandLine());
    commands.put("cohorts", () -> new CohortsCommand(console).commandLine());
    commands.put("funnel", () -> new FunnelCommand(console).commandLine());
    commands.put("export", () -> new ExportCommand(console));
    commands.put("archives", () -> ArchivesCommand.commandLine(console));
    commands.put("namespace", () -> NamespaceCommand.commandLine(console));
    commands.put("metric", () -> MetricCommand.commandLine(console));
    commands.put("key", () -> KeyCommand.commandLine(console));
    commands.put("threshold", () -> ThresholdCommand.commandLine(console));
    commands.put("webhook", () -> WebhookCommand.commandLine(console));
    commands.put("incidents", () -> new IncidentsCommand(console));
    commands.put("snapshot", () -> SnapshotCommand.commandLine(console));
    commands.put("backup", () -> new BackupCommand(console));
    commands.put("backups", () -> BackupsCommand.commandLine(console));
    commands.put("restore", () -> new RestoreCommand(console));
    commands.put("status", () -> new StatusCommand(console));
    commands.put("events", () -> new EventsCommand(console));
    commands.put("shards", () -> new ShardsCommand(console));
    commands.put("ranges", () -> new RangesCommand(console));
    commands.put("usage", () -> new UsageCommand(console));
    commands.put("drain", () -> new DrainCommand(console));
    commands.put("bookies", () -> new BookiesCommand(console));
    commands.put("cluster", () -> ClusterSetCommand.commandLine(console));
    commands.put("rebalance", () -> new RebalanceCommand(console));
    commands.put("verify", () -> new VerifyCommand(console));
    commands.put("repair", () -> new RepairCommand(console));
    commands.put("upgrade", () -> UpgradeCommand.commandLine(console));
    commands.put("log", () -> new LogCommand(console));
    commands.put("bench", () -> new BenchCommand(console));
    commands.put("token", () -> TokenCommand.commandLine(console));
    commands.put("init", () -> InitCommand.commandLine(console));
    commands.put("node", () -> NodeCommand.commandLine(roles.get(), console));
    commands.put("zookeeper", () -> new ZooKeeperCommand(roles.get()));
    commands.put("bookie", () -> BookieCommand.commandLine(roles.get(), console));
    commands.put("shard-server", () -> new ShardServerCommand(roles.get()));
    commands.put("aggregator", () -> new AggregatorCommand(roles.get()));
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
    int exitCode;
    if (e instanceof CliException failure) {
      exitCode = failure.exitCode();
    } else if (e instanceof ConnectorException failure) {
      exitCode = failure.isInvalidArgument() ? ExitCode.WRONG_USAGE : ExitCode.FAILED;
    } else if (e instanceof MappingException) {
      exitCode = ExitCode.WRONG_USAGE;
    } else {
      // A bug: rethrow, so that the stack trace is printed.
      throw e;
    }
    console.note(TerminalText.of(oneLine(e.getMessage())));
    return exitCode;
  }

  private static String oneLine(@Nullable String message) {
    return String.valueOf(message).replaceAll("\\s*[\\r\\n]+\\s*", " ");
  }
}
