package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An argument that starts with {@code @} is literal, even if the rest names a file. */
final class AtSignTest {

  @Test
  void aKeyIsNotReplacedByAFile(@TempDir Path directory) throws IOException {
    String key = "@" + Files.writeString(directory.resolve("ada"), "contents");
    Shell shell = new Shell();
    try (FakeCluster cluster = FakeCluster.start()) {
      shell.runOn(cluster, "record", key);
      shell.runOn(cluster, "record", "@@bob");

      assertThat(shell.runOn(cluster, "count", key, "@@bob", "--output", "tsv").outLines())
          .containsExactly(key + "\t1", "@@bob\t1");
    }
  }
}
