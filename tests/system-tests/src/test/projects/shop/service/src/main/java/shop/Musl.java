package shop;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/** Makes this process look like one on Alpine Linux, which has musl's loader in its memory. */
final class Musl {

  /** The garbage collector would unmap it. */
  private static MappedByteBuffer loader;

  static void imitate(Path directory) throws IOException {
    Path file = Files.write(directory.resolve("ld-musl-x86_64.so.1"), new byte[1]);
    try (FileChannel channel = FileChannel.open(file)) {
      loader = channel.map(FileChannel.MapMode.READ_ONLY, 0, 1);
    }
  }

  static boolean isMapped(String library) throws IOException {
    return Files.readString(Path.of("/proc/self/maps")).contains(library);
  }
}
