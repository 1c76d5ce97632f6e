package org.tallyring.cli;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.EncodingOption;
import org.tallyring.cli.option.EndpointOption;
import org.tallyring.cli.option.MetricOption;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerOption;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Renders picocli's model of {@code tally} as the Markdown page docs/reference/cli.md. */
final class CliReference {

  static final String UPDATE_PROPERTY = "tally.docs.update";
  static final String UPDATE_COMMAND =
      "mvn test -pl cli -am -Dtest=CliReferenceTest -Dsurefire.failIfNoSpecifiedTests=false -D"
          + UPDATE_PROPERTY
          + "=true";

  /** Code spans, option names, environment variables, doc paths and Markdown's own characters. */
  private static final Pattern MARKUP =
      Pattern.compile(
          "(`[^`]+`)|((?<![\\w-])--[a-z][a-z0-9-]*|\\bTALLY_[A-Z_]+)|docs/([a-z/-]+\\.md)"
              + "|[\\\\*<~\\[]|(?<!\\w)_|_(?!\\w)");

  private static final String INTRODUCTION =
      """
      # CLI reference

      <!-- Generated from the commands' help. Do not edit; regenerate with:
      %s
      -->

      `tally` runs the servers and is their command-line client. It is `bin/tally` in the distribution
      and `deploy/bin/tally` in the sources.

      - `tally help COMMAND` and `tally COMMAND --help` print the help of a command, with all its options.
      - Results go to standard output. Notes, progress and errors go to standard error.
      - A duration is an integer with a unit: `1500ms`, `90s`, `30m`, `24h` or `7d`.
      - `FILE` and `DIR` are local paths. A URL such as `s3://bucket/x` is a usage error, except for `DIR|URL` and the event archive of `tally replay`.

      See also the [exit codes](#exit-codes) and [environment variables](#environment-variables).
      """;

  private static final String APPENDIX =
      """

      ## Exit codes

      | Code | Meaning |
      |--:|---|
      | 0 | Success. A server also exits with 0 after a clean stop on Ctrl-C or SIGTERM. |
      | 1 | The command failed, or ranges are missing from the result of a query. |
      | 2 | Usage error: an invalid command, option, value or setting. |
      | 3 | The command finished, but rejected some of its input, or its output lacks counts. |

      ## Environment variables

      An option takes precedence over its variable.

      | Variable | Meaning |
      |---|---|
      | `TALLY_SERVER`, `TALLY_CA`, `TALLY_TOKEN_FILE`, `TALLY_CERT`, `TALLY_CERT_KEY` | The defaults of the [connection options](#connection-options). |
      | `TALLY_TOKEN` | The bearer token, if no token file is given. |
      | `TALLY_AUTH_CALLERS` | The default of `--file` in `tally token`. |
      | `TALLY_` and a setting | A [server setting](configuration.md): `TALLY_SHARD_PORT` is `shard.port`. |
      | `PGUSER`, `PGPASSWORD`, `PGSSLMODE`, … | The libpq variables, for `tally export --format postgres`. |
      | `JAVA_HOME` | The Java installation, 25 or later. Default: the `java` in `PATH`. |
      | `TALLY_HEAP` | The maximum heap size, such as `512m` or `4g`. The other JVM flags stay. |
      | `TALLY_JAVA_OPTS` | JVM flags that replace the launcher's heap, GC and JIT flags. |
      | `TALLY_CONTAINER` | Set in the image: a server's heap is a share of the container's memory limit, and `standalone --secure` listens on all addresses. |
      """;

  /** A parameter or an option, as a table row. Commands share an option if its rows are equal. */
  private record Row(String name, String usage, String description) {}

  /** Options that are described once. */
  private record Group(String name, List<Row> rows) {}

  private final List<CommandSpec> topLevel;
  private final List<Group> groups = new ArrayList<>();
  private final StringBuilder page = new StringBuilder();

  private CliReference(CommandSpec tally) {
    topLevel = subcommands(tally);
    addGroup("connection", optionsOf(new ServerOption()));
    addGroup(
        "common",
        optionsOf(
            new NamespaceOption(),
            new MetricOption(),
            new OutputOption(),
            new Confirmation(),
            new EndpointOption(),
            new EncodingOption()));
    addGroup("mapping", sharedBy(tally, "replay", "kafka"));
    addGroup(
        "query",
        options(command(tally, "top")).stream()
            .filter(
                row -> topLevel.stream().filter(each -> options(each).contains(row)).count() > 1)
            .toList());
    addGroup("grouping", sharedBy(tally, "total", "count"));
    addGroup("namespace", sharedBy(command(tally, "namespace"), "create", "set"));
    addGroup("strategy", sharedBy(command(tally, "metric"), "create", "swap"));
    addGroup("token", sharedBy(command(tally, "token"), "create", "list"));
    addGroup("server", options(command(tally, "shard-server")));
  }

  /** The whole page. */
  static String of(CommandSpec tally) {
    return new CliReference(tally).render();
  }

  private void addGroup(String name, List<Row> rows) {
    groups.add(new Group(name, rows.stream().filter(row -> !isShared(row)).toList()));
  }

  /** The options that two subcommands have with the same help. */
  private static List<Row> sharedBy(CommandSpec parent, String first, String second) {
    List<Row> others = options(command(parent, second));
    return options(command(parent, first)).stream().filter(others::contains).toList();
  }

  private boolean isShared(Row row) {
    return groups.stream().anyMatch(group -> group.rows().contains(row));
  }

  private String render() {
    page.append(INTRODUCTION.formatted(UPDATE_COMMAND));
    block("## Commands");
    index();
    block("## Shared options");
    block(
        "Each command links to the groups that it accepts. If it accepts only some options of a group, they follow in parentheses.");
    for (Group group : groups) {
      String name = group.name();
      block(
          "### " + name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1) + " options");
      table(group.rows());
    }
    topLevel.forEach(command -> section(command, "##"));
    return page.append(APPENDIX).toString();
  }

  private void section(CommandSpec command, String level) {
    List<Row> options = options(command);
    block(level + " " + command.qualifiedName());
    block(markdown(String.join(" ", command.usageMessage().description())));
    List<CommandSpec> subcommands = subcommands(command);
    // A command that only groups others leaves the usage and examples to their sections.
    if (subcommands.isEmpty() || !options.isEmpty()) {
      String synopsis = synopsis(command);
      if (!synopsis.replace(" [OPTIONS]", "").equals(command.qualifiedName())) {
        block("```text\n" + synopsis + "\n```");
      }
      table(
          Stream.concat(
                  command.positionalParameters().stream().map(CliReference::row),
                  options.stream().filter(row -> !isShared(row)))
              .toList());
      sharedOptions(options);
      footer(List.of(command.usageMessage().footer()));
    }
    if (!subcommands.isEmpty()) {
      block("Subcommands: " + links(subcommands) + ".");
    }
    subcommands.forEach(subcommand -> section(subcommand, level + "#"));
  }

  private void sharedOptions(List<Row> options) {
    List<String> lines = new ArrayList<>();
    for (Group group : groups) {
      List<Row> accepted = group.rows().stream().filter(options::contains).toList();
      String link = "[" + group.name() + "](#" + group.name() + "-options)";
      if (accepted.equals(group.rows())) {
        lines.add(link);
      } else if (!accepted.isEmpty()) {
        lines.add(
            accepted.stream()
                .map(row -> "`" + row.name() + "`")
                .collect(joining(", ", link + " (", ")")));
      }
    }
    if (!lines.isEmpty()) {
      block("Shared options: " + String.join(", ", lines) + ".");
    }
  }

  /** In a footer, examples are indented and notes are not. */
  private void footer(List<String> lines) {
    lines.stream()
        .filter(line -> !line.isEmpty() && !line.startsWith(" ") && !line.equals("Examples:"))
        .forEach(note -> block(markdown(note)));
    String examples =
        lines.stream()
            .filter(line -> line.startsWith(" "))
            .map(String::strip)
            .collect(joining("\n"));
    if (!examples.isEmpty()) {
      block("```sh\n" + examples + "\n```");
    }
  }

  /** Lists the commands under the headings of {@code tally --help}. */
  private void index() {
    Map<String, List<CommandSpec>> byHeading = new LinkedHashMap<>();
    String heading = "";
    for (CommandSpec command : topLevel) {
      heading = CommandGroups.HEADINGS.getOrDefault(command.name(), heading);
      byHeading.computeIfAbsent(heading, absent -> new ArrayList<>()).add(command);
    }
    block("| Task | Commands |\n|---|---|");
    byHeading.forEach((name, commands) -> tableRow(name, links(commands)));
  }

  private static String links(List<CommandSpec> commands) {
    return commands.stream()
        .map(command -> "[`%s`](#%s)".formatted(command.name(), command.qualifiedName("-")))
        .collect(joining(", "));
  }

  /** A single argument gets a line instead of a table. */
  private void table(List<Row> rows) {
    if (rows.size() == 1) {
      block("`" + rows.get(0).usage() + "`: " + rows.get(0).description());
    } else if (!rows.isEmpty()) {
      block("| Argument | Description |\n|---|---|");
      rows.forEach(row -> tableRow("`" + row.usage() + "`", row.description()));
    }
  }

  private void tableRow(String... cells) {
    page.append(
        Stream.of(cells)
            .map(cell -> cell.replace("|", "\\|"))
            .collect(joining(" | ", "| ", " |\n")));
  }

  private void block(String text) {
    page.append('\n').append(text).append('\n');
  }

  private static String synopsis(CommandSpec command) {
    List<String> words = new ArrayList<>(List.of(command.qualifiedName()));
    // An option that is shared with REST is checked by its parser, so only its help marks it.
    command.options().stream()
        .filter(option -> isRequired(option) || description(option).endsWith(" Required."))
        .forEach(option -> words.add(option.longestName() + " " + option.paramLabel()));
    if (!options(command).isEmpty()) {
      words.add("[OPTIONS]");
    }
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      String usage = row(parameter).usage();
      words.add(parameter.arity().min() == 0 ? "[" + usage + "]" : usage);
    }
    if (!command.subcommands().isEmpty()) {
      words.add(command.usageMessage().synopsisSubcommandLabel().replace("[COMMAND]", "COMMAND"));
    }
    return String.join(" ", words);
  }

  /** picocli also marks the members of an optional exclusive group as required. */
  private static boolean isRequired(OptionSpec option) {
    return option.required() && option.group() == null;
  }

  private static CommandSpec command(CommandSpec parent, String name) {
    return Objects.requireNonNull(parent.subcommands().get(name)).getCommandSpec();
  }

  private static List<CommandSpec> subcommands(CommandSpec command) {
    return command.subcommands().values().stream()
        .distinct()
        .map(CommandLine::getCommandSpec)
        .toList();
  }

  private static List<Row> optionsOf(Object... mixins) {
    return Arrays.stream(mixins)
        .flatMap(mixin -> options(new CommandLine(mixin).getCommandSpec()).stream())
        .toList();
  }

  private static List<Row> options(CommandSpec command) {
    return command.options().stream()
        .filter(option -> !option.usageHelp() && !option.hidden())
        .map(CliReference::row)
        .toList();
  }

  private static Row row(PositionalParamSpec parameter) {
    String label = parameter.paramLabel();
    return new Row(label, parameter.isMultiValue() ? label + "..." : label, description(parameter));
  }

  private static Row row(OptionSpec option) {
    String names = String.join(", ", option.names());
    String usage = option.negatable() ? names.replace("--", "--[no-]") : names;
    if (option.arity().max() > 0) {
      usage +=
          option.arity().min() == 0 ? " [" + option.paramLabel() + "]" : " " + option.paramLabel();
    }
    return new Row(
        option.shortestName(),
        usage,
        description(option) + (isRequired(option) ? " Required." : ""));
  }

  /** Help lines that end a sentence are kept apart; the others were only wrapped. */
  private static String description(ArgSpec argument) {
    return markdown(String.join("\n", argument.description()))
        .replace(".\n", ".<br>")
        .replace('\n', ' ');
  }

  private static String markdown(String help) {
    return MARKUP.matcher(help).replaceAll(match -> Matcher.quoteReplacement(markup(match)));
  }

  private static String markup(MatchResult match) {
    if (match.group(1) != null) {
      return match.group();
    }
    if (match.group(2) != null) {
      return "`" + match.group() + "`";
    }
    return match.group(3) == null
        ? "\\" + match.group()
        : "[" + match.group() + "](../" + match.group(3) + ")";
  }
}
