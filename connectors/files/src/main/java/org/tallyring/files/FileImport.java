package org.tallyring.files;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.tallyring.mapping.LineSpan;

/**
 * An import of one file, as the cluster or the current command knows it.
 *
 * @param metrics those that it has counted; empty if its positions apply to all
 * @param positions by part
 */
record FileImport(
    String source, ImportName name, Set<String> metrics, Map<String, Set<Long>> positions) {

  /** Creates an import that has counted nothing. */
  FileImport(String source, ImportName name) {
    this(source, name, new HashSet<>(), new HashMap<>());
  }

  /** Adds the position of a line that the current command will count, for its later files. */
  void reserve(LineSpan line) {
    if (!line.equals(LineSpan.NONE)) {
      positions
          .computeIfAbsent(name.text() + Dialect.DEFAULT.suffix(), absent -> new HashSet<>())
          .add(CountedLines.position(line.start(), line.checksum()));
    }
  }

  CountedLines lines() {
    return new CountedLines(name.text(), positions);
  }

  /** The offset in the file up to which rows have counted. */
  long counted() {
    return positions.values().stream()
        .flatMap(Set::stream)
        .mapToLong(CountedLines::offset)
        .max()
        .orElse(0);
  }

  /** The offset up to which rows have counted, or will once the import is resumed. */
  long limit() {
    return Math.max(name.length(), counted());
  }

  boolean countsAny(Set<String> others) {
    return metrics.isEmpty() || !Collections.disjoint(metrics, others);
  }
}
