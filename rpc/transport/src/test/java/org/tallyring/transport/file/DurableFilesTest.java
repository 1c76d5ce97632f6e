package org.tallyring.transport.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DurableFilesTest {

  @Test
  void fsyncsTheContentAndThenItsDirectory(@TempDir Path root) throws IOException {
    Path events = root.resolve("events.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      DurableFiles.write(root.resolve("new/file"), "\1");
      DurableFiles.replace(root.resolve("new"), root.resolve("moved"));
      recording.dump(events);
    }

    assertThat(
            RecordingFile.readAllEvents(events).stream()
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .map(event -> Path.of(event.getString("path")))
                .filter(path -> path.startsWith(root))
                .map(path -> root.relativize(path).toString().replaceFirst("\\..*", "temporary")))
        .containsExactly("", "new/temporary", "new", "new", "new/file", "");
  }

  @Test
  void replacesContentAndPermissions(@TempDir Path root) throws IOException {
    Path file = Files.writeString(root.resolve("file"), "old");

    DurableFiles.write(file, new byte[] {1}, "r--rw----");

    assertThat(file).hasBinaryContent(new byte[] {1});
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("r--rw----");
  }

  @Test
  void aFailureLeavesNoTemporaryFile(@TempDir Path root) throws IOException {
    Path directory = Files.createDirectory(root.resolve("taken"));

    assertThatIOException().isThrownBy(() -> DurableFiles.write(directory, "text"));

    assertThat(root.toFile().list()).containsExactly("taken");
  }
}
