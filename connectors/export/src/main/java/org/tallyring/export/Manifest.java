package org.tallyring.export;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.tallyring.console.failure.CliException;
import org.tallyring.console.file.DurableFiles;
import org.tallyring.topology.window.Calendar;

/**
 * Records the exported revision of each window in a file that is replaced atomically. The manifest
 * may lag behind the directory, because rewriting a window is idempotent, but is never ahead of it.
 */
final class Manifest {

  /**
   * Limits how often the file is rewritten, so that saving does not dominate an export of many
   * windows.
   */
  private static final long SAVE_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path file;
  private final Subject subject;
  private final NavigableMap<MetricWindow, Long> revisions = new TreeMap<>();
  private long savedAt = System.nanoTime();
  private boolean dirty;

  /**
   * The JSON document.
   *
   * @param revisions the revision of each window, by window name
   */
  private record Content(Subject subject, SortedMap<String, Long> revisions) {}

  private Manifest(Path file, Subject subject) {
    this.file = file;
    this.subject = subject;
  }

  /**
   * Reads a manifest, or returns an empty one if the file is missing.
   *
   * @param subject identifies the current export; windows written for another subject are marked
   *     outdated
   * @param calendar defines the window boundaries
   * @throws CliException if the manifest is corrupt, or has another namespace or other filters
   */
  static Manifest read(Path file, Subject subject, Calendar calendar) throws IOException {
    Manifest manifest = new Manifest(file, subject);
    if (!Files.exists(file)) {
      return manifest;
    }
    Content stored;
    try {
      stored = JSON.readValue(file.toFile(), Content.class);
    } catch (JacksonException e) {
      throw CliException.failed(
          file + " is damaged; delete it, and the next export rewrites all windows", e);
    }
    if (!stored.subject().namespace().equals(subject.namespace())) {
      throw CliException.failed(
          "--to: "
              + file.getParent()
              + " holds an export of namespace "
              + stored.subject().namespace()
              + "; use a separate directory for each namespace");
    }
    subject.checkSameFilters(
        stored.subject().rows(), String.valueOf(file.getParent()), "another directory");
    boolean same = stored.subject().equals(subject);
    stored
        .revisions()
        .forEach(
            (name, revision) ->
                manifest.revisions.put(
                    MetricWindow.named(name, calendar), same ? revision : Target.OUTDATED));
    return manifest;
  }

  NavigableMap<MetricWindow, Long> revisions() {
    return revisions;
  }

  void put(MetricWindow window, long revision) throws IOException {
    revisions.put(window, revision);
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
    Path part = file.resolveSibling("." + file.getFileName());
    Files.write(part, JSON.writeValueAsBytes(new Content(subject, named)));
    DurableFiles.replace(part, file);
    dirty = false;
    savedAt = System.nanoTime();
  }
}
