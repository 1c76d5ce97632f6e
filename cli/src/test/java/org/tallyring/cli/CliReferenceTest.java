package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Terminal;
import org.tallyring.cli.server.ServerRoles;

/** Keeps docs/reference/cli.md equal to the commands' help. */
final class CliReferenceTest {

  private static final Path PAGE = Path.of("..", "docs", "reference", "cli.md");

  @Test
  void thePageIsUpToDate() throws IOException {
    PrintWriter discarded = new PrintWriter(Writer.nullWriter());
    Console console =
        new Console(InputStream.nullInputStream(), discarded, discarded, Terminal.NONE);
    String generated =
        CliReference.of(
            Tally.commandLine(console, () -> new ServerRoles(console), "").getCommandSpec());
    if (Boolean.getBoolean(CliReference.UPDATE_PROPERTY)) {
      Files.writeString(PAGE, generated);
    }

    // Compared by line, so that a failure shows the difference and not the whole page twice.
    assertThat(PAGE)
        .as(
            "docs/reference/cli.md is out of date; regenerate it with: %s",
            CliReference.UPDATE_COMMAND)
        .usingCharset(StandardCharsets.UTF_8)
        .hasContent(generated);
  }
}
