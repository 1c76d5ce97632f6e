package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.cli.console.ExitCode;

/** Tests the {@code token} commands. */
final class TokenTest {

  @TempDir Path directory;
  private final Shell shell = new Shell();

  private Shell.Outcome token(String... words) {
    String[] all = new String[words.length + 3];
    all[0] = "token";
    System.arraycopy(words, 0, all, 1, words.length);
    all[words.length + 1] = "--file";
    all[words.length + 2] = directory.resolve("callers").toString();
    return shell.run(all);
  }

  @Test
  void createsListsAndRevokesTokensWithoutStoringThem() throws IOException {
    Shell.Outcome first = token("create", "--role", "write:shop", "--role", "read:*");
    assertThat(first.exitCode()).as(first.err()).isEqualTo(ExitCode.DONE);
    assertThat(first.outLines()).singleElement().asString().startsWith("tallyring_");
    assertThat(first.err()).contains("token-1 has the roles write:shop,read:*");
    assertThat(Files.readString(directory.resolve("callers"))).doesNotContain(first.out().strip());

    assertThat(token("create", "--role", "read:shop", "--until", "2027-12-31").err())
        .contains("token-2");
    assertThat(token("create", "token-1", "--role", "read:shop").err())
        .isEqualTo(
            "tally: name: token-1 (expected: a name that is not already in "
                + directory.resolve("callers")
                + ")\n");
    assertThat(token("list", "--output", "tsv").outLines())
        .containsExactly(
            "token-1\twrite:shop,read:*\ttoken\t", "token-2\tread:shop\ttoken\t2027-12-31");

    assertThat(token("revoke", "token-1").out()).isEqualTo("revoked token-1\n");
    assertThat(token("list", "--output", "tsv").outLines()).hasSize(1);
  }

  @Test
  void concurrentCommandsLoseNoToken() {
    String[] create = {"token", "create", "--role", "read:*", "--file", directory + "/callers"};
    Stream.generate(() ->
            CompletableFuture.supplyAsync(
                () -> new Shell().run(create), task -> new Thread(task).start()))
        .limit(16)
        .toList()
        .forEach(each -> assertThat(each.join().exitCode()).isEqualTo(ExitCode.DONE));

    assertThat(token("list", "--output", "tsv").outLines()).hasSize(16);
  }
}
