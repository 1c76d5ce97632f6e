package org.tallyring.export;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.NavigableMap;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.file.DurableFiles;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.topology.window.Calendar;

/**
 * Exports one file per non-empty window, for example {@code clicks/hour/2026-11-24T05.csv}. Each
 * file is written under a temporary name and renamed atomically, so readers see only complete
 * revisions. After a crash, files that are not yet in the manifest are rewritten.
 */
public final class DirectoryTarget implements Target {

  private static final String LOCK = ".lock";
  private static final String PART = ".part";

  private final Path directory;
  private final String namespace;
  private final FileFormat format;
  private final FileChannel lock;
  private final Manifest manifest;

  private DirectoryTarget(
      Path directory, String namespace, FileFormat format, FileChannel lock, Manifest manifest) {
    this.directory = directory;
    this.namespace = namespace;
    this.format = format;
    this.lock = lock;
    this.manifest = manifest;
  }

  /**
   * Returns an opener that creates the directory if it is missing.
   *
   * @param rows describes the options that select and format rows; files written with other options
   *     are rewritten
   */
  public static Opener at(Path directory, FileFormat format, String namespace, String rows) {
    return (namespaceUid, calendar) ->
        open(directory, format, new Subject(namespace, namespaceUid, rows), calendar);
  }

  private static DirectoryTarget open(
      Path directory, FileFormat format, Subject subject, Calendar calendar) {
    try {
      Files.createDirectories(directory);
      FileChannel lock =
          FileChannel.open(
              directory.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      try {
        if (!tryLock(lock)) {
          throw CliException.failed(
              "--to: "
                  + directory
                  + " is locked by another export; run one at a time, and pass"
                  + " comma-separated lists to --window and --metric");
        }
        Manifest manifest = Manifest.read(manifestIn(directory, format), subject, calendar);
        format.open();
        return new DirectoryTarget(directory, subject.namespace(), format, lock, manifest);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw failure(directory, e);
    }
  }

  /** Returns the manifest's path, and moves a manifest with the unprefixed name there. */
  private static Path manifestIn(Path directory, FileFormat format) throws IOException {
    Path unprefixed = directory.resolve("manifest-" + format.extension() + ".json");
    if (!(format instanceof ParquetFormat)) {
      return unprefixed;
    }
    // Arrow and Spark read every file of a dataset as Parquet, unless it starts with _ or a dot.
    Path hidden = directory.resolve("_" + unprefixed.getFileName());
    if (Files.exists(unprefixed)) {
      Files.move(unprefixed, hidden, StandardCopyOption.ATOMIC_MOVE);
    }
    return hidden;
  }

  private static boolean tryLock(FileChannel lock) throws IOException {
    try {
      return lock.tryLock() != null;
    } catch (OverlappingFileLockException byThisProcess) {
      return false;
    }
  }

  private static CliException failure(Path path, IOException e) {
    return CliException.failed(
        "--to: cannot write "
            + path
            + ": "
            + e.getClass().getSimpleName()
            + " "
            + e.getMessage()
            + ". Check its permissions and free space, then run the export again to resume",
        e);
  }

  @Override
  public NavigableMap<MetricWindow, Long> revisions() {
    return manifest.revisions();
  }

  @Override
  public Writing begin(MetricWindow window, long revision, int scale) {
    try {
      return new FileWriting(window, revision, scale);
    } catch (IOException e) {
      throw failure(directory.resolve(PART), e);
    }
  }

  @Override
  public void close() {
    try (lock) {
      manifest.save();
    } catch (IOException e) {
      throw failure(directory, e);
    }
  }

  private final class FileWriting implements Writing {

    private final Path part = directory.resolve(PART);
    private final Path file;
    private final MetricWindow window;
    private final long revision;
    private final FileFormat.Rows rows;
    private boolean isEmpty = true;
    private boolean isClosed;

    FileWriting(MetricWindow window, long revision, int scale) throws IOException {
      this.window = window;
      this.file = directory.resolve(window.name() + "." + format.extension());
      this.revision = revision;
      OutputStream out = Files.newOutputStream(part);
      try {
        this.rows = format.begin(out, namespace, window, revision, scale);
      } catch (IOException | RuntimeException e) {
        out.close();
        throw e;
      }
    }

    @Override
    public void write(List<RankedRow> page) {
      try {
        for (RankedRow row : page) {
          rows.write(row);
          isEmpty = false;
        }
      } catch (IOException e) {
        throw failure(part, e);
      }
    }

    @Override
    public void finish() {
      try {
        isClosed = true;
        rows.close();
        if (isEmpty) {
          DurableFiles.delete(file);
          Files.delete(part);
        } else {
          // The manifest must not list a revision that a power failure could undo.
          DurableFiles.replace(part, file);
        }
        manifest.put(window, revision);
      } catch (IOException e) {
        throw failure(file, e);
      }
    }

    @Override
    public void close() {
      if (isClosed) {
        return;
      }
      try {
        rows.close();
        Files.deleteIfExists(part);
      } catch (IOException e) {
        throw failure(part, e);
      }
    }
  }
}
