package org.tallyring.files.follow;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FollowedFileTest {

  @Test
  void readsLateWritesToARenamedFile(@TempDir Path directory) throws IOException {
    Path log = Files.writeString(directory.resolve("access.log"), "first\n");
    Path renamed = directory.resolve("access.log.1");
    AtomicBoolean written = new AtomicBoolean();
    try (FollowedFile file =
        FollowedFile.open(
            log,
            () -> {
              // The stream polls this again at the end of the file, after the rotation.
              if (Files.exists(renamed) && written.compareAndSet(false, true)) {
                append(renamed, "late\n");
              }
              return false;
            },
            () -> false)) {
      Files.move(log, renamed);
      Files.writeString(log, "next\n");
      assertThat(new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8))
          .isEqualTo("first\nlate\n");
    }
  }

  @Test
  void endsWhenTheFileWasTruncatedAndHasGrownPastItsOldLength(@TempDir Path directory)
      throws IOException {
    Path log = Files.writeString(directory.resolve("access.log"), "first\n");

    try (FollowedFile file =
        Objects.requireNonNull(FollowedFile.open(log, () -> false, () -> false))) {
      assertThat(file.readNBytes(6)).asString(StandardCharsets.UTF_8).isEqualTo("first\n");
      Files.writeString(log, "second\nthird\n");

      assertThat(file.read()).isEqualTo(-1);
      assertThat(file.head()).asString(StandardCharsets.UTF_8).isEqualTo("first\n");
    }
  }

  private static void append(Path file, String text) {
    try {
      Files.writeString(file, text, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
