package org.tallyring.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DataDirectoryTest {

  @TempDir Path root;

  private void start(boolean demo) throws IOException {
    DataDirectory.dedicate(root, demo);
    Files.createDirectories(root.resolve("zookeeper"));
    Files.createDirectories(root.resolve("bookie"));
  }

  /** Asserts that only one kind of standalone starts on the data. */
  private void assertBelongsTo(boolean demo) throws IOException {
    assertThatThrownBy(() -> start(!demo))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(demo ? "Choose another directory" : "a new directory with --data");
    start(demo);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void dataStaysWithTheKindOfStandaloneThatCreatedIt(boolean demo) throws IOException {
    start(demo);

    assertBelongsTo(demo);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStartThatStoredNothingDecidesNothing(boolean demo) throws IOException {
    DataDirectory.dedicate(root, !demo);

    start(demo);

    assertBelongsTo(demo);
  }

  @Test
  void theDemoAcceptsANewVolume() throws IOException {
    Files.createDirectory(root.resolve("lost+found"));

    start(true);

    assertBelongsTo(true);
  }
}
