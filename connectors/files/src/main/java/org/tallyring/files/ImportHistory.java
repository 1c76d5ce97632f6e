package org.tallyring.files;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.follow.LogPart;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.MetricPosition;
import org.tallyring.proto.v1.SourcePosition;

/**
 * The earlier imports into a namespace that a new one could repeat. Two named sources are separate
 * by the user's word, but the default source is compared with all. Not thread-safe.
 */
final class ImportHistory {

  /** The source of regular files that are imported without {@code --source}. */
  static final String DEFAULT_SOURCE = "tally replay";

  private final String source;
  private final Function<GetSourcePositionsRequest.Builder, List<SourcePosition>> cluster;

  /** By source and name. */
  private final Map<List<String>, FileImport> imports = new LinkedHashMap<>();

  private final Map<String, List<FileImport>> byFile = new HashMap<>();

  /** The files whose positions were queried in all ranges. */
  private final Set<String> loaded = new HashSet<>();

  /**
   * Queries the imports.
   *
   * @param named the value of {@code --source}
   * @param cluster sends a request to the namespace
   */
  ImportHistory(
      @Nullable String named,
      Function<GetSourcePositionsRequest.Builder, List<SourcePosition>> cluster) {
    this.source = named == null ? DEFAULT_SOURCE : named;
    this.cluster = cluster;
    cluster.apply(request().setAllSources(true)).forEach(this::add);
  }

  private GetSourcePositionsRequest.Builder request() {
    return GetSourcePositionsRequest.newBuilder().setSource(source).setAbridged(true);
  }

  private void add(SourcePosition stored) {
    String from = stored.getOtherSource().isEmpty() ? source : stored.getOtherSource();
    if (isNamed() && !from.equals(source) && !from.equals(DEFAULT_SOURCE)) {
      return;
    }
    String text = CountedLines.withoutDialect(stored.getPart());
    FileImport found =
        imports.computeIfAbsent(
            List.of(from, text),
            absent -> ImportName.parse(text).map(name -> index(from, name)).orElse(null));
    if (found == null) {
      return;
    }
    Set<Long> positions =
        found.positions().computeIfAbsent(stored.getPart(), absent -> new HashSet<>());
    if (stored.getPosition() >= 0) {
      positions.add(stored.getPosition());
    }
    positions.addAll(stored.getRestoredPositionsList());
    for (MetricPosition metric : stored.getByMetricList()) {
      positions.add(metric.getPosition());
      found.metrics().add(metric.getMetric());
    }
  }

  private FileImport index(String from, ImportName name) {
    FileImport added = new FileImport(from, name);
    byFile.computeIfAbsent(name.file(), absent -> new ArrayList<>()).add(added);
    return added;
  }

  String source() {
    return source;
  }

  boolean isNamed() {
    return !source.equals(DEFAULT_SOURCE);
  }

  Collection<FileImport> all() {
    return imports.values();
  }

  /** The imports of the files that start with the same bytes, with all their positions. */
  List<FileImport> startingLike(byte[] head) {
    List<String> files = LogPart.findAll(byFile.keySet(), head);
    for (String file : files) {
      if (loaded.add(file)) {
        cluster.apply(request().setPartPrefix(file)).forEach(this::add);
      }
    }
    return files.stream().flatMap(file -> byFile.getOrDefault(file, List.of()).stream()).toList();
  }
}
