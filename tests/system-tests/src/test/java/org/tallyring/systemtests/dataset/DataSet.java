package org.tallyring.systemtests.dataset;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPInputStream;

/** An input file for {@code tally replay}, with its expected results. */
public interface DataSet {

  /** Returns a name for a namespace that holds only this set. */
  String namespace();

  /** Returns the gzip-compressed file to replay. */
  Path file();

  /** Returns the number of events that the cluster must count. */
  int validRows();

  /** Returns the number of events that the cluster must reject for an invalid key. */
  int invalidRows();

  /** Returns the {@code replay} options that describe the file's format. */
  List<String> replayOptions();

  /** Returns the expected results. */
  Truth truth();

  /** Returns the expected exit code of a replay: 3 means that some input was rejected. */
  default int replayExitCode() {
    return invalidRows() == 0 ? 0 : 3;
  }

  /** Opens the decompressed file. The caller closes the stream. */
  default InputStream open() {
    try {
      return new GZIPInputStream(Files.newInputStream(file()), 1 << 16);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
