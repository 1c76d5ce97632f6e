package org.tallyring.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.ImportMatcher.Input;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RawRow;

/**
 * Searches a file for the imports without times that 0.10.0 has stored. No time guards those, and
 * they have no digests. Their names have a sum of all rows and samples of consecutive rows, on
 * whose hashes this class depends. Not thread-safe.
 */
final class ReleasedSamples {

  private static final int RUN_ROWS = 8;
  private static final long MIX = 0x9E3779B97F4A7C15L;

  /** Fewer samples cannot show that two files with the same first row are unrelated. */
  private static final int MIN_SAMPLES = 4;

  /**
   * The sum does not depend on the order of the rows. A sample starts every {@code stride} rows.
   */
  private record Sketch(long sum, int stride, List<Long> samples) {}

  private final Map<FileImport, Sketch> sketches = new HashMap<>();

  /** The row at which each sample was found; 0 if it was not, and -1 if it recurs. */
  private final Map<Long, Long> hits = new HashMap<>();

  private final long[] run = new long[RUN_ROWS];
  private LineSpan before = LineSpan.NONE;
  private long rows;
  private long sumOfLines;
  private long sumOfCells;

  /** Returns one of some imports whose rows a regular file repeats; null if there is none. */
  static @Nullable FileImport find(Input input, List<FileImport> imports) {
    ReleasedSamples search = new ReleasedSamples();
    for (FileImport each : imports) {
      Sketch sketch = sketch(each);
      if (sketch != null) {
        search.sketches.put(each, sketch);
        sketch.samples.forEach(sample -> search.hits.put(sample, 0L));
      }
    }
    if (!search.sketches.isEmpty()) {
      search.read(input);
    }
    return imports.stream().filter(search::repeats).findFirst().orElse(null);
  }

  /** Whether {@link #find} recognizes the corrected versions of an import's file. */
  static boolean recognizes(FileImport other) {
    Sketch sketch = sketch(other);
    return sketch != null && sketch.samples.size() >= MIN_SAMPLES;
  }

  private static @Nullable Sketch sketch(FileImport of) {
    Segment first = of.segmentAt(0);
    if (first == null
        || first.stored().getReleasedLength() == 0
        || first.stored().getDigest().hasFirstSecond()) {
      return null;
    }
    String name = first.name();
    ByteBuffer bytes =
        ByteBuffer.wrap(Base64.getUrlDecoder().decode(name.substring(name.lastIndexOf('~') + 1)));
    List<Long> samples = new ArrayList<>();
    for (int i = Segment.RELEASED_HEADER_BYTES; i + Long.BYTES <= bytes.limit(); i += Long.BYTES) {
      samples.add(bytes.getLong(i));
    }
    return bytes.limit() < Segment.RELEASED_HEADER_BYTES
        ? null
        : new Sketch(bytes.getLong(0), bytes.getInt(2 * Long.BYTES), samples);
  }

  private void read(Input input) {
    try (RowSource source = input.form().opener().open(input.file().open())) {
      source.begin(row -> {});
      do {
        before = source.span();
      } while (source.readNext(row -> add(row, input.form().hasLines() ? source.span() : null)));
    } catch (IOException reportedByTheImport) {
      // It counts the rows before the damage.
    }
  }

  private void add(RawRow row, @Nullable LineSpan line) {
    List<@Nullable String> cells = new ArrayList<>(row.keyParts());
    cells.addAll(Arrays.asList(row.time(), row.amounts().metric(), row.amounts().delta()));
    cells.addAll(Arrays.asList(row.eventId(), row.user()));
    cells.addAll(row.amounts().operands());
    cells.addAll(new TreeMap<>(row.labels()).values());
    byte[] bytes = String.join("\n", cells).getBytes(UTF_8);
    long hash = LineSource.hash(bytes, 0, bytes.length);
    sumOfCells += hash;
    if (line != null) {
      if (line.equals(before)) {
        // The elements of one line share its hash.
        return;
      }
      hash = line.checksum() - before.checksum();
      before = line;
    }
    sumOfLines += hash;
    run[(int) (rows++ % RUN_ROWS)] = hash;
    long ofRun = 0;
    for (int i = 0; i < RUN_ROWS; i++) {
      ofRun = ofRun * MIX + run[(int) ((rows + i) % RUN_ROWS)];
    }
    hits.computeIfPresent(ofRun >>> Integer.SIZE, (sample, found) -> found == 0 ? rows : -1);
  }

  private boolean repeats(FileImport other) {
    Sketch sketch = sketches.get(other);
    if (sketch == null) {
      return false;
    }
    long[] found =
        sketch.samples.stream()
            .mapToLong(sample -> hits.getOrDefault(sample, 0L))
            .filter(row -> row > 0)
            .toArray();
    // Runs recur by chance, but hardly at the same distance from each other.
    return sketch.sum == (rows < RUN_ROWS ? sumOfLines : sumOfCells)
        || IntStream.range(1, found.length).anyMatch(i -> found[i] - found[i - 1] == sketch.stride);
  }
}
