package org.tallyring.export;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.storage.ObjectStore;
import org.tallyring.topology.window.Calendar;

/**
 * Records the exported revision of each window in a file that is replaced atomically. The manifest
 * may lag behind the directory, because rewriting a window is idempotent, but is never ahead of it.
 *
 * <p>The Parquet manifest is {@code _manifest-parquet.json}, because Arrow and Spark skip files
 * that start with an underscore. One without the underscore is renamed.
 */
final class Manifest {

  /**
   * Limits how often the file is rewritten, so that saving does not dominate an export of many
   * windows.
   */
  private static final long SAVE_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  private static final ObjectMapper JSON = new ObjectMapper();

  private final ObjectStore store;
  private final String file;
  private final Subject subject;
  private final NamespaceDefinition definition;
  private final SortedMap<String, Integer> deletions = new TreeMap<>();
  private final NavigableMap<MetricWindow, Long> revisions = new TreeMap<>();
  private Set<Long> namespaceUids = Set.of();
  private long savedAt = System.nanoTime();
  private boolean dirty;

  /**
   * The JSON document.
   *
   * @param revisions the revision of each window, by window name
   * @param deletions see {@link ExportTarget#deletions}; null up to release 0.10.0
   * @param originUid the oldest uid of the lineage, which all restores of a backup share; 0 up to
   *     release 0.10.0
   */
  private record Content(
      Subject subject,
      SortedMap<String, Long> revisions,
      @Nullable SortedMap<String, Integer> deletions,
      long originUid) {}

  private Manifest(
      ObjectStore store, String file, Subject subject, NamespaceDefinition definition) {
    this.store = store;
    this.file = file;
    this.subject = subject;
    this.definition = definition;
  }

  /**
   * Reads a manifest, or returns an empty one if the file is missing.
   *
   * @param subject identifies the current export; windows written for another subject are marked
   *     outdated
   * @throws ConnectorException if the manifest is corrupt, or has another namespace or other
   *     filters
   */
  static Manifest read(
      ObjectStore store, String file, Subject subject, NamespaceDefinition definition)
      throws IOException {
    Manifest manifest = new Manifest(store, file, subject, definition);
    Optional<byte[]> content = store.read(file);
    if (content.isEmpty()) {
      return manifest;
    }
    Content stored;
    try {
      stored = JSON.readValue(content.get(), Content.class);
    } catch (JacksonException e) {
      throw ConnectorException.failed(
          store.describe(file) + " is damaged; delete it, and the next export rewrites all windows",
          e);
    }
    if (!stored.subject().namespace().equals(subject.namespace())) {
      throw ConnectorException.failed(
          "--to: "
              + store.describe("")
              + " holds an export of namespace "
              + stored.subject().namespace()
              + "; use a separate directory for each namespace");
    }
    subject.checkSameFilters(stored.subject().rows(), store.describe(""), "another directory");
    manifest.namespaceUids =
        Set.copyOf(List.of(stored.subject().namespaceUid(), stored.originUid()));
    boolean same = stored.subject().equals(subject);
    if (stored.deletions() != null) {
      manifest.deletions.putAll(stored.deletions());
    } else {
      manifest.dirty = same;
    }
    Calendar calendar = Namespaces.calendar(definition);
    stored
        .revisions()
        .forEach((name, revision) -> {
          MetricWindow window = MetricWindow.named(name, calendar);
          int now = definition.getDeletedMetricsOrDefault(window.metric(), 0);
          boolean sameMetric = manifest.deletions.computeIfAbsent(window.metric(), _ -> now) == now;
          manifest.revisions.put(
              window,
              subject.revisionOf(
                  revision, same && sameMetric, stored.subject().rows(), store.describe("")));
        });
    return manifest;
  }

  NavigableMap<MetricWindow, Long> revisions() {
    return revisions;
  }

  Set<Long> namespaceUids() {
    return namespaceUids;
  }

  Map<String, Integer> deletions() {
    return deletions;
  }

  void put(MetricWindow window, long revision) throws IOException {
    revisions.put(window, revision);
    deletions.put(window.metric(), definition.getDeletedMetricsOrDefault(window.metric(), 0));
    dirty = true;
    if (System.nanoTime() - savedAt >= SAVE_INTERVAL_NANOS) {
      save();
    }
  }

  void save() throws IOException {
    if (!dirty) {
      return;
    }
    SortedMap<String, Long> named = new TreeMap<>();
    revisions.forEach((window, revision) -> named.put(window.name(), revision));
    store.write(
        file,
        JSON.writeValueAsBytes(
            new Content(subject, named, deletions, Lineage.uids(definition).getLast())));
    dirty = false;
    savedAt = System.nanoTime();
  }
}
