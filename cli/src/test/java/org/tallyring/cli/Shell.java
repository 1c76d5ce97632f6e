package org.tallyring.cli;

import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.cli.config.AggregatorRoleConfig;
import org.tallyring.cli.config.BookieConfig;
import org.tallyring.cli.config.NodeConfig;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.cli.config.ZooKeeperConfig;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Terminal;
import org.tallyring.cli.server.Roles;
import org.tallyring.cli.server.StandaloneOptions;

/** Runs {@code tally} in this process and captures its output. Server roles are not started. */
final class Shell {

  record Outcome(int exitCode, String out, String err) {
    List<String> outLines() {
      return out.lines().toList();
    }

    List<String> errLines() {
      return err.lines().toList();
    }
  }

  /** The configurations with which server roles would have been started. */
  final List<Object> started = new ArrayList<>();

  Outcome run(String... arguments) {
    return runWithInput("", arguments);
  }

  /** Runs a client command against a fake cluster. */
  Outcome runOn(FakeCluster cluster, String... arguments) {
    return run(
        Stream.concat(Stream.of(arguments), Stream.of("--server", cluster.address()))
            .toArray(String[]::new));
  }

  Outcome runWithInput(String input, String... arguments) {
    return run(Terminal.NONE, input, arguments);
  }

  /** Runs a command whose standard error is a terminal, where the user types a reply. */
  Outcome runOnTerminal(String reply, String... arguments) {
    return run(new Terminal(/* out= */ false, /* err= */ true), reply, arguments);
  }

  private Outcome run(Terminal terminal, String input, String[] arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Console console =
        new Console(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
            new PrintWriter(out),
            new PrintWriter(err),
            terminal);
    String called = arguments.length == 0 ? "" : arguments[0];
    int exitCode = Tally.commandLine(console, RecordingRoles::new, called).execute(arguments);
    return new Outcome(exitCode, out.toString(), err.toString());
  }

  private final class RecordingRoles implements Roles {
    @Override
    public void standalone(StandaloneOptions options) {
      started.add(options);
    }

    @Override
    public void zooKeeper(ZooKeeperConfig config) {
      started.add(config);
    }

    @Override
    public void bookie(BookieConfig config) {
      started.add(config);
    }

    @Override
    public void shardServer(ShardConfig config) {
      started.add(config);
    }

    @Override
    public void aggregator(AggregatorRoleConfig config) {
      started.add(config);
    }

    @Override
    public void node(NodeConfig config) {
      started.add(config);
    }
  }
}
