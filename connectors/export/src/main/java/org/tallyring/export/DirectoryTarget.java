package org.tallyring.export;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.StoreException;

/**
 * Exports one file per non-empty window, for example {@code clicks/hour/2026-11-24T05.csv}. Each
 * file is replaced atomically, so readers see only complete revisions. After a crash, files that
 * are not yet in the manifest are rewritten.
 */
public final class DirectoryTarget implements ExportTarget {

  private final ObjectStore store;
  private final String namespace;
  private final FileFormat format;
  private final Manifest manifest;

  private DirectoryTarget(
      ObjectStore store, String namespace, FileFormat format, Manifest manifest) {
    this.store = store;
    this.namespace = namespace;
    this.format = format;
    this.manifest = manifest;
  }

  /**
   * Returns an opener that creates the directory if it is missing.
   *
   * @param directory opens the directory or S3 prefix
   * @param rows describes the options that select and format rows; files written with other options
   *     are rewritten
   */
  public static Opener at(
      Supplier<ObjectStore> directory, FileFormat format, String namespace, String rows) {
    return definition ->
        open(
            directory.get(), format, new Subject(namespace, definition.getUid(), rows), definition);
  }

  private static DirectoryTarget open(
      ObjectStore store, FileFormat format, Subject subject, NamespaceDefinition definition) {
    try {
      try {
        store.lock();
        Manifest manifest = Manifest.read(store, manifestIn(store, format), subject, definition);
        format.open(store);
        return new DirectoryTarget(store, subject.namespace(), format, manifest);
      } catch (IOException | RuntimeException e) {
        store.close();
        throw e;
      }
    } catch (ObjectStore.LockedException e) {
      throw ConnectorException.failed(
          "--to: "
              + store.describe("")
              + " is locked by another export; run one at a time, and pass"
              + " comma-separated lists to --window and --metric",
          e);
    } catch (IOException e) {
      throw failure(store.describe(""), e);
    }
  }

  /** Returns the manifest's name, and moves a manifest with the unprefixed name there. */
  private static String manifestIn(ObjectStore store, FileFormat format) throws IOException {
    String unprefixed = "manifest-" + format.extension() + ".json";
    if (!(format instanceof ParquetFormat)) {
      return unprefixed;
    }
    // Arrow and Spark read every file of a dataset as Parquet, unless it starts with _ or a dot.
    String hidden = "_" + unprefixed;
    Optional<byte[]> content = store.read(unprefixed);
    if (content.isPresent()) {
      store.write(hidden, content.get());
      store.delete(unprefixed);
    }
    return hidden;
  }

  private static ConnectorException failure(String path, IOException e) {
    if (e instanceof FileAlreadyExistsException file) {
      return ConnectorException.failed(
          "--to: " + file.getFile() + " is not a directory. Remove it, or choose another path", e);
    }
    return ConnectorException.failed(
        "--to: cannot write "
            + path
            + ": "
            + StoreException.explain(e)
            + ", then run the export again to resume",
        e);
  }

  @Override
  public NavigableMap<MetricWindow, Long> revisions() {
    return manifest.revisions();
  }

  @Override
  public Set<Long> namespaceUids() {
    return manifest.namespaceUids();
  }

  @Override
  public Map<String, Integer> deletions() {
    return manifest.deletions();
  }

  @Override
  public boolean has(MetricWindow window) {
    String file = fileOf(window);
    try {
      return revisions().containsKey(window)
          || store.list(file.substring(0, file.lastIndexOf('/') + 1)).containsKey(file);
    } catch (IOException e) {
      throw failure(store.describe(file), e);
    }
  }

  private String fileOf(MetricWindow window) {
    return window.name() + "." + format.extension();
  }

  @Override
  public Writing begin(MetricWindow window, long revision, int scale) {
    try {
      return new FileWriting(window, revision, scale);
    } catch (IOException e) {
      throw failure(store.describe(""), e);
    }
  }

  @Override
  public void mark(MetricWindow window, long sentinel) {
    try {
      manifest.put(window, sentinel);
    } catch (IOException e) {
      throw failure(store.describe(""), e);
    }
  }

  @Override
  public void close() {
    try (store) {
      manifest.save();
    } catch (IOException e) {
      throw failure(store.describe(""), e);
    }
  }

  private final class FileWriting implements Writing {

    private final Path part;
    private final String file;
    private final MetricWindow window;
    private final long revision;
    private final FileFormat.Rows rows;
    private boolean isEmpty = true;
    private boolean isClosed;

    FileWriting(MetricWindow window, long revision, int scale) throws IOException {
      this.window = window;
      this.file = fileOf(window);
      this.revision = revision;
      format.prepare(store, scale);
      part = store.scratchFile();
      OutputStream out = Files.newOutputStream(part);
      try {
        this.rows = format.begin(out, namespace, window, revision, scale);
      } catch (IOException | RuntimeException e) {
        out.close();
        throw e;
      }
    }

    @Override
    public void write(List<RankedRow> page, Map<String, String> labels) {
      try {
        for (RankedRow row : page) {
          rows.write(row, labels);
          isEmpty = false;
        }
      } catch (IOException e) {
        throw failure(part.toString(), e);
      }
    }

    @Override
    public void finish() {
      try {
        isClosed = true;
        rows.close();
        if (isEmpty) {
          store.delete(file);
          Files.delete(part);
        } else {
          // The manifest must not list a revision that a power failure could undo.
          store.commit(file);
        }
        manifest.put(window, revision);
      } catch (IOException e) {
        throw failure(store.describe(file), e);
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
        throw failure(part.toString(), e);
      }
    }
  }
}
