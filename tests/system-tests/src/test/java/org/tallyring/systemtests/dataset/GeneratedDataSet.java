package org.tallyring.systemtests.dataset;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.tallyring.systemtests.process.BuildPaths;

/** A data set that a generator wrote to the build directory. */
record GeneratedDataSet(
    String namespace,
    Path file,
    int validRows,
    int invalidRows,
    List<String> replayOptions,
    Truth truth)
    implements DataSet {

  /**
   * Writes the file and returns the data set.
   *
   * @param format the public set whose file format and replay options apply
   * @param text the events in that format
   */
  static DataSet write(
      String name, PublicDataSet format, List<GeneratedEvent> events, CharSequence text) {
    String namespace = name + "-" + events.size();
    // Without --format, replay uses the file extension.
    String extension = format.file().getFileName().toString().replaceFirst("^[^.]*", "");
    Path directory = BuildPaths.work().resolve("generated-data");
    Path file = directory.resolve(namespace + extension);
    try {
      Files.createDirectories(directory);
      try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file), 1 << 16)) {
        out.write(text.toString().getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<GeneratedEvent> valid = events.stream().filter(GeneratedEvent::isValid).toList();
    return new GeneratedDataSet(
        namespace,
        file,
        valid.size(),
        events.size() - valid.size(),
        format.replayOptions(),
        new GeneratedTruth(valid));
  }

  @Override
  public String toString() {
    return namespace;
  }
}
