package org.tallyring.export;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.tallyring.console.failure.CliException;
import org.tallyring.topology.window.Calendar;

/**
 * Which revision of each window a directory has, in a file that is replaced as a whole. It may lag
 * behind the directory, since to write a window again does no harm, and is never ahead of it.
 */
final class Manifest {

  /** Seldom enough that the time goes to the windows, however many there are. */
  private static final long SAVE_NANOS = Duration.ofSeconds(1).toNanos();

  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path file;
  private final Subject subject;
  private final NavigableMap<MetricWindow, Long> revisions = new TreeMap<>();
  private long savedAt = System.nanoTime();
  private boolean isChanged;

  /**
   * What the file says.
   *
   * @param subject what the windows are of
   * @param revisions that of each window, by its name
   */
  private record Content(Subject subject, SortedMap<String, Long> revisions) {}

  private Manifest(Path file, Subject subject) {
    this.file = file;
    this.subject = subject;
  }

  /**
   * Reads a manifest.
   *
   * @param subject what it is to be about; windows that were written for another one are outdated
   * @param calendar where the windows begin
   * @throws CliException if it is of another namespace or other filters, or damaged
   */
  static Manifest read(Path file, Subject subject, Calendar calendar) throws IOException {
    Manifest manifest = new Manifest(file, subject);
    if (!Files.exists(file)) {
      return manifest;
    }
    Content found;
    try {
      found = JSON.readValue(file.toFile(), Content.class);
    } catch (JacksonException e) {
      throw CliException.failed(
          file + " is damaged; delete it, and the next export rewrites all windows", e);
    }
    if (!found.subject().namespace().equals(subject.namespace())) {
      throw CliException.failed(
          "--to: "
              + file.getParent()
              + " holds an export of namespace "
              + found.subject().namespace()
              + "; use a separate directory for each namespace");
    }
    subject.checkSameFilters(
        found.subject().rows(), String.valueOf(file.getParent()), "another directory");
    boolean same = found.subject().equals(subject);
    found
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
    isChanged = true;
    if (System.nanoTime() - savedAt >= SAVE_NANOS) {
      save();
    }
  }

  void save() throws IOException {
    if (!isChanged) {
      return;
    }
    SortedMap<String, Long> named = new TreeMap<>();
    revisions.forEach((window, revision) -> named.put(window.name(), revision));
    Path part = file.resolveSibling("." + file.getFileName());
    try (FileChannel out =
        FileChannel.open(
            part,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      out.write(ByteBuffer.wrap(JSON.writeValueAsBytes(new Content(subject, named))));
      out.force(true);
    }
    Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
    isChanged = false;
    savedAt = System.nanoTime();
  }
}
