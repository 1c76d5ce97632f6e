package org.tallyring.systemtests.containers;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import org.tallyring.systemtests.process.BuildPaths;

/** The commands on a page of the manual. */
record Page(String path) {

  static final Page INSTALL = new Page("getting-started/install.md");
  static final Page CONTAINERS = new Page("guides/containers.md");
  static final Page BACKUPS = new Page("guides/backups.md");

  static final String VERSION = System.getProperty("tally.version", "");

  private static final Pattern BLOCK =
      Pattern.compile("^```\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

  /**
   * Returns the only block that contains a text. It omits the build, which would change the jars of
   * the running test.
   */
  String block(String text) {
    List<String> blocks =
        BLOCK
            .matcher(read())
            .results()
            .map(block -> block.group(1))
            .filter(block -> block.contains(text))
            .toList();
    assertThat(blocks).as("the blocks of %s with %s", path, text).hasSize(1);
    return blocks
        .get(0)
        .lines()
        .filter(line -> !line.startsWith("mvn "))
        .collect(joining("\n"))
        .replace("VERSION", VERSION);
  }

  private String read() {
    try {
      return Files.readString(BuildPaths.root().resolve("docs").resolve(path));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
