package org.tallyring.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Strings;
import com.sun.net.httpserver.HttpServer;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Terminal;
import org.tallyring.cli.server.ServerRoles;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.storage.S3Location;
import org.tallyring.testkit.Tier;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Runs every example of {@code --help} to its end or to its first request. Paths lead into a
 * temporary directory, and addresses to this test's listeners, which reject every request.
 */
@Tag(Tier.EXTENDED)
final class HelpExamplesTest {

  private static final String REJECTION = "rejected by the test";
  private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");

  /** One would call the Kubernetes API of the pod that runs the test, and one starts a cluster. */
  private static final Pattern ONLY_PARSED = Pattern.compile("--kubernetes-secret|bench --secure");

  private static final Properties PROPERTIES = (Properties) System.getProperties().clone();

  private static Server cluster;
  private static HttpServer s3;
  private static CommandLine tally;

  @BeforeAll
  static void listen() throws IOException {
    PrintWriter discarded = new PrintWriter(Writer.nullWriter());
    Console console =
        new Console(InputStream.nullInputStream(), discarded, discarded, Terminal.NONE);
    tally = Tally.commandLine(console, () -> new ServerRoles(console), "");
    cluster =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .fallbackHandlerRegistry(
                new HandlerRegistry() {
                  @Override
                  public ServerMethodDefinition<?, ?> lookupMethod(
                      String name, @Nullable String authority) {
                    return ServerMethodDefinition.create(
                        TopologyServiceGrpc.getGetTopologyMethod(),
                        (call, headers) -> {
                          call.close(
                              Status.FAILED_PRECONDITION.withDescription(REJECTION),
                              new Metadata());
                          return new ServerCall.Listener<>() {};
                        });
                  }
                })
            .build()
            .start();
    s3 = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    s3.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(403, 0);
            exchange
                .getResponseBody()
                .write(
                    ("<Error><Code>AccessDenied</Code><Message>" + REJECTION + "</Message></Error>")
                        .getBytes(UTF_8));
          }
        });
    s3.start();
    System.setProperty("aws.accessKeyId", "test");
    System.setProperty("aws.secretAccessKey", "test");
    System.setProperty("aws.disableEc2Metadata", "true");
  }

  @AfterAll
  static void stop() {
    System.setProperties(PROPERTIES);
    cluster.shutdownNow();
    s3.stop(0);
  }

  static Stream<String> examples() {
    return examplesOf(tally).distinct();
  }

  /** Omits the shell syntax around a command. */
  private static Stream<String> examplesOf(CommandLine command) {
    return Stream.concat(
        Stream.of(command.getCommandSpec().usageMessage().footer())
            .filter(line -> line.startsWith(" "))
            .map(line -> line.replaceFirst("^.*?(?=tally )", "").replaceFirst(" [|>] .*|\\)$", "")),
        command.getSubcommands().values().stream().flatMap(HelpExamplesTest::examplesOf));
  }

  @ParameterizedTest
  @MethodSource("examples")
  void runs(String example, @TempDir Path directory) throws IOException {
    List<String> words =
        new ArrayList<>(
            WORD.matcher(example)
                .results()
                .skip(1)
                .map(word -> word.group().replace("'", ""))
                .toList());
    ParseResult parsed = tally.parseArgs(words.toArray(String[]::new));
    PathArguments.check(parsed);
    if (ONLY_PARSED.matcher(example).find()) {
      return;
    }
    List<CommandLine> path = parsed.asCommandLineList();
    CommandSpec command = path.get(path.size() - 1).getCommandSpec();
    redirectPaths(command, words, example, directory);
    redirectAddresses(command, words);

    Shell.Outcome outcome = new Shell().runWithInput("17\n", words.toArray(String[]::new));

    if (outcome.exitCode() != ExitCode.DONE) {
      assertThat(outcome.err()).as(example).contains(REJECTION).doesNotContain("free space");
    }
  }

  private static void redirectPaths(
      CommandSpec command, List<String> words, String example, Path directory) throws IOException {
    for (ArgSpec argument : command.args()) {
      if (!argument.paramLabel().matches(".*(FILE|DIR).*")) {
        continue;
      }
      for (String value : argument.originalStringValues()) {
        boolean isName = argument.paramLabel().contains("NAME") && !value.contains(".");
        if (!isName && !value.matches("-|[0-9]+|.*://.*")) {
          words.set(words.lastIndexOf(value), ExampleFiles.prepare(directory, example, value));
        }
      }
      if (argument instanceof OptionSpec option
          && option.originalStringValues().isEmpty()
          && !Strings.isNullOrEmpty(option.defaultValue())) {
        set(
            words,
            option.longestName(),
            ExampleFiles.prepare(
                directory, example, Path.of(option.defaultValue()).getFileName().toString()));
      }
    }
    words.replaceAll(word -> word.replace("-dir=/", "-dir=" + directory + "/"));
  }

  private static void redirectAddresses(CommandSpec command, List<String> words) {
    String address = "127.0.0.1:" + cluster.getPort();
    words.replaceAll(word -> word.replaceFirst("^(?!s3:)(\\w+://(?:\\w+@)?)[^/]+", "$1" + address));
    command.options().stream()
        .filter(option -> option.paramLabel().equals("HOST:PORT"))
        .forEach(option -> set(words, option.longestName(), address));
    if (words.stream().anyMatch(S3Location::isUrl)) {
      set(words, "--endpoint", "http://127.0.0.1:" + s3.getAddress().getPort());
    }
  }

  private static void set(List<String> words, String option, String value) {
    if (words.contains(option)) {
      words.set(words.indexOf(option) + 1, value);
    } else {
      words.addAll(List.of(option, value));
    }
  }
}
