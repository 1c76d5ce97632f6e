package org.tallyring.cli.option;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.output.Console;
import picocli.CommandLine.Option;

/**
 * The options and the prompt of every command that destroys counts or copies of them. The rule is
 * in docs/guides/corrections.md.
 */
public final class Confirmation {

  @Option(names = "--dry-run", description = "Show the effect and change nothing.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Do not prompt for confirmation on a terminal.")
  private boolean yes;

  /** Whether --dry-run or --yes is given. */
  public boolean isGiven() {
    return dryRun || yes;
  }

  public boolean isDryRun() {
    return dryRun;
  }

  /**
   * Prompts for confirmation on a terminal. Scripts are never prompted.
   *
   * @param prompt called only if a prompt is due; returns null if nothing would be lost
   * @throws CliException unless the reply is yes
   */
  public void require(Console console, Supplier<@Nullable String> prompt) {
    String text = dryRun || yes || !console.terminal().err() ? null : prompt.get();
    if (text == null) {
      return;
    }
    console.err().print(text + " This cannot be undone. Continue? [y/N] ");
    console.err().flush();
    if (!List.of("y", "yes").contains(reply(console))) {
      throw CliException.failed("nothing was changed. Use --yes to skip the prompt");
    }
  }

  /**
   * Prompts like {@link #require}, and in a dry run prints the loss instead.
   *
   * @return false in a dry run
   */
  public boolean allows(Console console, Supplier<@Nullable String> loss) {
    if (dryRun) {
      console.note(
          "dry run. " + Objects.requireNonNullElse(loss.get(), "The change deletes nothing."));
    }
    require(console, loss);
    return !dryRun;
  }

  private static String reply(Console console) {
    try {
      String line =
          new BufferedReader(new InputStreamReader(console.in(), StandardCharsets.UTF_8))
              .readLine();
      return line == null ? "" : line.strip().toLowerCase(Locale.ROOT);
    } catch (IOException e) {
      throw CliException.failed("cannot read the reply: " + e.getMessage());
    }
  }
}
