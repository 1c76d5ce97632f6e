package org.tallyring.cli.security;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.output.Listing;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authentication.CallerLine;
import org.tallyring.rpc.authorization.Grant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "token",
    description = {
      "Creates, lists and revokes the bearer tokens of callers.",
      "It edits the callers file that the setting auth.callers names. Servers reload"
          + " the file within 5 s."
    },
    subcommands = {
      TokenCommand.Create.class,
      TokenCommand.ListAll.class,
      TokenCommand.Revoke.class
    },
    footer = {
      "",
      "Examples:",
      "  tally token create checkout --role write:shop > checkout.token",
      "  tally token revoke checkout"
    })
public final class TokenCommand {

  /** Runs a step, and reports an invalid file, name or role as a usage error. */
  private static <T> T orUsageError(Supplier<T> step) {
    try {
      return step.get();
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
  }

  private static final class FileOption {
    @Option(
        names = "--file",
        paramLabel = "FILE",
        defaultValue =
            "${env:TALLY_AUTH_CALLERS:-${sys:user.home}/.tallyring/standalone/security/callers}",
        description =
            "The callers file. Default: TALLY_AUTH_CALLERS, else"
                + " ~/.tallyring/standalone/security/callers.")
    private Path path = Path.of("callers");

    CallerFile callers() {
      return new CallerFile(path);
    }
  }

  @Command(
      name = "create",
      description = "Creates a token and prints it once. Only its hash is stored.",
      footer = {
        "",
        "Examples:",
        "  tally token create checkout --role write:shop --role read:shop --until 2027-12-31"
      })
  static final class Create extends ConsoleCommand {
    @Mixin private FileOption file = new FileOption();

    @Parameters(
        arity = "0..1",
        paramLabel = "NAME",
        description = "The caller name. Default: token-1, token-2 and so on.")
    private @Nullable String name;

    @Option(
        names = "--role",
        paramLabel = "ROLE:NAMESPACE",
        required = true,
        description =
            "Grant a role (read, ingest, write or admin) in a namespace, or with * in all"
                + " namespaces. metrics:* allows only /metrics. Repeatable.")
    private List<String> roles = new ArrayList<>();

    @Option(
        names = "--until",
        paramLabel = "DAY",
        description =
            "The first day on which the token is rejected, for example 2027-12-31."
                + " Default: no expiry.")
    private @Nullable String until;

    @Override
    public void run() {
      List<Grant> grants = orUsageError(() -> Grant.parse("--role", String.join(",", roles)));
      exitCode = orUsageError(() -> file.callers().locked(() -> create(grants)));
    }

    private int create(List<Grant> grants) {
      String caller = name == null ? freeName() : name;
      String token = file.callers().add(caller, grants, day());
      console.println(token);
      console.note(
          caller + " has the roles " + Grant.text(grants) + "; the token is not shown again");
      return ExitCode.DONE;
    }

    private @Nullable LocalDate day() {
      try {
        return until == null ? null : LocalDate.parse(until);
      } catch (DateTimeParseException e) {
        throw CliException.usage("--until", String.valueOf(until), "a date such as 2027-12-31");
      }
    }

    private String freeName() {
      Set<String> taken = new HashSet<>();
      if (Files.exists(file.path)) {
        orUsageError(() -> file.callers().read()).forEach(each -> taken.add(each.name()));
      }
      int number = 1;
      while (taken.contains("token-" + number)) {
        number++;
      }
      return "token-" + number;
    }
  }

  @Command(
      name = "list",
      description = "Shows the callers, with their roles and expiry dates.",
      footer = {"", "Examples:", "  tally token list --file /etc/tallyring/callers"})
  static final class ListAll extends ConsoleCommand {
    @Mixin private FileOption file = new FileOption();
    @Mixin private OutputOption output = new OutputOption();

    @Override
    public void run() {
      Listing listing = new Listing("callers", "name", "may", "shows", "until");
      for (CallerLine caller : orUsageError(() -> file.callers().read())) {
        listing.add(
            caller.name(),
            Grant.text(caller.grants()),
            caller.credential().startsWith("sha256:") ? "token" : caller.credential(),
            caller.end() == null ? "" : caller.end().toString());
      }
      listing.print(output.format(), console.out());
    }
  }

  @Command(
      name = "revoke",
      description = "Revokes a caller's token. Its calls in progress end within 5 s.",
      footer = {"", "Examples:", "  tally token revoke checkout"})
  static final class Revoke extends ConsoleCommand {
    @Mixin private FileOption file = new FileOption();

    @Parameters(paramLabel = "NAME", description = "The caller name.")
    private String name = "";

    @Override
    public void run() {
      exitCode = orUsageError(() -> file.callers().locked(this::revoke));
    }

    private int revoke() {
      file.callers().remove(name);
      console.println("revoked " + name);
      return ExitCode.DONE;
    }
  }
}
