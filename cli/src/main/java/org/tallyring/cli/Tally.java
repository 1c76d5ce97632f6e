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
import org.slf4j.LoggerFactory;
import org.tallyring.aggregator.server.AggregatorServer;
import org.tallyring.cli.alert.EventsCommand;
import org.tallyring.cli.alert.ThresholdCommand;
import org.tallyring.cli.alert.WebhookCommand;
import org.tallyring.cli.audit.LogCommand;
import org.tallyring.cli.audit.VerifyCommand;
import org.tallyring.cli.backup.BackupCommand;
import org.tallyring.cli.backup.RestoreCommand;
import org.tallyring.cli.bench.BenchCommand;
import org.tallyring.cli.cluster.BookiesCommand;
import org.tallyring.cli.cluster.DrainCommand;
import org.tallyring.cli.cluster.RangesCommand;
import org.tallyring.cli.cluster.RebalanceCommand;
import org.tallyring.cli.cluster.ShardsCommand;
import org.tallyring.cli.export.ExportCommand;
import org.tallyring.cli.ingest.KafkaCommand;
import org.tallyring.cli.ingest.RecordCommand;
import org.tallyring.cli.ingest.ReplayCommand;
import org.tallyring.cli.init.InitCommand;
import org.tallyring.cli.namespace.KeyCommand;
import org.tallyring.cli.namespace.MetricCommand;
import org.tallyring.cli.namespace.NamespaceCommand;
import org.tallyring.cli.output.Console;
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
import org.tallyring.cli.server.Roles;
import org.tallyring.cli.server.ServerRoles;
import org.tallyring.cli.server.ShardServerCommand;
import org.tallyring.cli.server.StandaloneCommand;
import org.tallyring.cli.server.ZooKeeperCommand;
import org.tallyring.cli.snapshot.SnapshotCommand;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.failure.ExitCode;
import org.tallyring.console.terminal.TerminalText;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The program: every role and every verb. */
@Command(
    name = "tally",
    synopsisSubcommandLabel = "VERB",
    description = {
      "Tallyring counts what people do to products and ranks them, exactly.",
      "Verbs that ask a cluster take --server HOST:PORT, or TALLY_SERVER."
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
      "Exit codes: 0 done, 1 failed, 2 wrong usage, 3 done but some input was rejected.",
      "`tally help VERB` says more about a verb."
    })
public final class Tally {

  /** The verbs that stay and have something to tell an operator. */
  private static final Set<String> SERVERS =
      Set.of("standalone", "zookeeper", "bookie", "shard-server", "aggregator");

  /** Those among them that have an aggregator. */
  private static final Set<String> AGGREGATORS = Set.of("standalone", "aggregator");

  /** The verbs that say something of others. */
  private static final Set<String> ABOUT_ALL = Set.of("help", "completion");

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = CommandLine.ScopeType.INHERIT,
      description = "Shows this.")
  private boolean help;

  @Option(names = "--version", versionHelp = true, description = "Shows the version.")
  private boolean version;

  private Tally() {}

  /**
   * Runs a verb and ends the process with its exit code. Ending it is necessary: after a server has
   * stopped in good order, threads of its libraries may be left.
   */
  public static void main(String[] args) {
    // Before the first logger is made, since the configuration of logging reads it.
    boolean server = args.length > 0 && SERVERS.contains(args[0]) && !isQuestion(args);
    // Who tries a cluster out on a terminal wants to see its answers, and what goes wrong.
    boolean tried = server && args[0].equals("standalone") && System.console() != null;
    System.setProperty("tally.log.level", server && !tried ? "INFO" : "WARN");
    if (server) {
      // Libraries are heard from warnings on, those that log by Java's own means too: gRPC tells of
      // every caller who speaks something else.
      Logger.getLogger("").setLevel(Level.WARNING);
      if (AGGREGATORS.contains(args[0])) {
        loadAggregator();
      }
    } else {
      // Netty asks for its logger before it has anything to say, and to set logging up takes longer
      // than many an answer.
      InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    }
    Console console = Console.ofProcess();
    String verb = args.length == 0 ? "" : args[0];
    int exitCode = commandLine(console, () -> new ServerRoles(console), verb).execute(args);
    console.out().flush();
    System.exit(exitCode);
  }

  /** Has another core load what an aggregator needs, while this one reads the command line. */
  private static void loadAggregator() {
    // Who asks for a logger first sets logging up, and that must be over before another thread
    // asks.
    LoggerFactory.getILoggerFactory();
    Thread loading = new Thread(AggregatorServer::loadBeforehand, "loading");
    loading.setDaemon(true);
    loading.start();
  }

  /** Whether it is about a server's kind, and starts none. */
  private static boolean isQuestion(String[] args) {
    return args.length > 1 && args[0].equals("bookie") && args[1].equals("remove");
  }

  /** All verbs. */
  static CommandLine commandLine(Console console, Roles roles) {
    return commandLine(console, () -> roles, "");
  }

  /**
   * The verbs, or the one that is called for: to read the options of all of them takes a fifth of a
   * second, longer than many of them take.
   *
   * @param roles made for the verbs that start servers: it has all their classes behind it
   * @param called the first argument; with one that is no verb, or is about all, there are all
   */
  static CommandLine commandLine(Console console, Supplier<Roles> roles, String called) {
    CommandLine commandLine = new CommandLine(new Tally());
    Map<String, Supplier<Object>> verbs = verbs(console, roles);
    Supplier<Object> only = ABOUT_ALL.contains(called) ? null : verbs.get(called);
    if (only != null) {
      commandLine.addSubcommand(called, only.get());
    } else {
      verbs.forEach((name, verb) -> commandLine.addSubcommand(name, verb.get()));
    }
    Map<String, IHelpSectionRenderer> sections = new HashMap<>(commandLine.getHelpSectionMap());
    sections.put(UsageMessageSpec.SECTION_KEY_FOOTER, Tally::asWritten);
    return commandLine
        .setHelpSectionMap(sections)
        .setOut(console.out())
        .setErr(console.err())
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setUsageHelpLongOptionsMaxWidth(28)
        .setParameterExceptionHandler((e, arguments) -> wrongUsage(console, e))
        .setExecutionExceptionHandler((e, command, result) -> failed(console, e));
  }

  private static Map<String, Supplier<Object>> verbs(Console console, Supplier<Roles> roles) {
    Map<String, Supplier<Object>> verbs = new LinkedHashMap<>();
    verbs.put("standalone", () -> new StandaloneCommand(roles.get()));
    verbs.put("replay", () -> new ReplayCommand(console));
    verbs.put("kafka", () -> new KafkaCommand(console));
    verbs.put("record", () -> new RecordCommand(console));
    verbs.put("top", () -> new TopCommand(console).commandLine());
    verbs.put("trending", () -> new TrendingCommand(console).commandLine());
    verbs.put("rank", () -> new RankCommand(console).commandLine());
    verbs.put("ranking", () -> new RankingCommand(console).commandLine());
    verbs.put("total", () -> new TotalCommand(console).commandLine());
    verbs.put("count", () -> new CountCommand(console).commandLine());
    verbs.put("series", () -> new SeriesCommand(console).commandLine());
    verbs.put("cohorts", () -> new CohortsCommand(console).commandLine());
    verbs.put("funnel", () -> new FunnelCommand(console).commandLine());
    verbs.put("export", () -> new ExportCommand(console));
    verbs.put("namespace", () -> NamespaceCommand.commandLine(console));
    verbs.put("metric", () -> MetricCommand.commandLine(console));
    verbs.put("key", () -> KeyCommand.commandLine(console));
    verbs.put("threshold", () -> ThresholdCommand.commandLine(console));
    verbs.put("webhook", () -> WebhookCommand.commandLine(console));
    verbs.put("snapshot", () -> SnapshotCommand.commandLine(console));
    verbs.put("backup", () -> new BackupCommand(console));
    verbs.put("restore", () -> new RestoreCommand(console));
    verbs.put("events", () -> new EventsCommand(console));
    verbs.put("shards", () -> new ShardsCommand(console));
    verbs.put("ranges", () -> new RangesCommand(console));
    verbs.put("drain", () -> new DrainCommand(console));
    verbs.put("bookies", () -> new BookiesCommand(console));
    verbs.put("rebalance", () -> new RebalanceCommand(console));
    verbs.put("verify", () -> new VerifyCommand(console));
    verbs.put("log", () -> new LogCommand(console));
    verbs.put("bench", () -> new BenchCommand(console));
    verbs.put("token", () -> TokenCommand.commandLine(console));
    verbs.put("init", () -> InitCommand.commandLine(console));
    verbs.put("zookeeper", () -> new ZooKeeperCommand(roles.get()));
    verbs.put("bookie", () -> BookieCommand.commandLine(roles.get(), console));
    verbs.put("shard-server", () -> new ShardServerCommand(roles.get()));
    verbs.put("aggregator", () -> new AggregatorCommand(roles.get()));
    verbs.put("completion", () -> new CompletionCommand());
    verbs.put("help", () -> new HelpCommand());
    verbs.put("version", () -> new VersionCommand());
    return verbs;
  }

  /** Examples are to be copied, so no line of theirs is broken. */
  private static String asWritten(Help help) {
    return String.join("\n", help.commandSpec().usageMessage().footer()) + "\n";
  }

  private static int wrongUsage(Console console, ParameterException e) {
    String verb = e.getCommandLine().getCommandSpec().qualifiedName();
    console.note(problem(e) + "; see " + verb + " --help");
    return ExitCode.WRONG_USAGE;
  }

  private static String problem(ParameterException e) {
    if (!(e instanceof UnmatchedArgumentException unmatched)) {
      return oneLine(e.getMessage());
    }
    String first = unmatched.getUnmatched().get(0);
    boolean isVerb = !first.startsWith("-") && !e.getCommandLine().getSubcommands().isEmpty();
    List<String> alike = unmatched.getSuggestions();
    return (isVerb ? "no such verb: " : "not expected here: ")
        + first
        + (alike.isEmpty() ? "" : " (perhaps " + alike.get(0) + "?)");
  }

  private static int failed(Console console, Exception e) throws Exception {
    console.out().flush();
    if (e instanceof CliException failure) {
      console.note(TerminalText.of(oneLine(failure.getMessage())));
      return failure.exitCode();
    }
    // A defect: the trace is what a report needs.
    throw e;
  }

  private static String oneLine(@Nullable String message) {
    return String.valueOf(message).replaceAll("\\s*[\\r\\n]+\\s*", " ");
  }
}
