package org.tallyring.shardserver.journal.bookie;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/**
 * Stores a bookie's metadata generation in its data directory; see {@link MetadataGuard}.
 *
 * <p>The number has a fixed width and is overwritten in place. That is atomic, because it is within
 * one sector, and needs no free space.
 */
final class GenerationFile {

  static final String NAME = "metadata-generation";

  private final Path file;

  GenerationFile(Path directory) {
    file = directory.resolve(NAME);
  }

  /** Returns the generation, or 0 for a new directory and for one of an earlier release. */
  long read() throws IOException {
    if (!Files.exists(file)) {
      return 0;
    }
    // A crash during the first write can leave the file empty or filled with zero bytes.
    String text = new String(Files.readAllBytes(file), US_ASCII).trim();
    try {
      return text.isEmpty() ? 0 : Long.parseLong(text);
    } catch (NumberFormatException damaged) {
      throw new IOException(
          file + " is damaged. Make sure that ZooKeeper has its newest data, then delete the file");
    }
  }

  void write(long generation) throws IOException {
    ByteBuffer text = US_ASCII.encode(String.format(Locale.ROOT, "%019d\n", generation));
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      while (text.hasRemaining()) {
        channel.write(text);
      }
      channel.force(false);
    }
  }
}
