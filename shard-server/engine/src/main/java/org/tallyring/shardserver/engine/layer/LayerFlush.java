package org.tallyring.shardserver.engine.layer;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.topology.window.WindowLevel;

/**
 * Writes the in-memory layers of a namespace (before storage format 6, of a range) to files, and
 * compacts layers and files on the way.
 *
 * <p>A new layer absorbs those layers of its bucket that are at most twice as large, so a bucket
 * has a logarithmic number of layers. {@link Compaction} chooses the files to rewrite. Buckets of
 * similar lifetime share files, so that retention mostly frees whole files. A layer with cells of
 * deleted keys is rewritten without them.
 *
 * <p>Layers that cannot be read stay as they are, so that a damaged file never blocks a flush.
 *
 * <p>The writer calls {@link #add}, another thread calls {@link #write}, and then either may call
 * {@link #apply}.
 */
public final class LayerFlush {

  /** Only folding buckets into longer ones leaves a bucket with more layers. */
  private static final int MAX_LAYERS = 24;

  private final Map<WindowLevel, List<List<Layer>>> buckets = new EnumMap<>(WindowLevel.class);

  /** What replaces each input layer: one layer, or none if it was merged into another. */
  private final IdentityHashMap<Layer, List<Layer>> replacements = new IdentityHashMap<>();

  /** For the base of each pruned input, the number of deletions that its replacement reflects. */
  private final IdentityHashMap<Layer, Integer> reflected = new IdentityHashMap<>();

  private record Hidden(Deletions deletions, int before) {}

  /** Thousands of layers hide the same slots. */
  private final Map<Hidden, int[]> hiddenSlots = new HashMap<>();

  /** A failed read can take seconds, so each file gets one per flush. */
  private final Set<Long> unreadableFiles = new HashSet<>();

  /** By file, the live bytes of other flushes. */
  private final Map<Long, Long> foreignBytes = new HashMap<>();

  private boolean purge;

  /** Also rewrites every file that has any dead bytes, which may be counts of deleted keys. */
  public void purge() {
    purge = true;
  }

  /** Whether {@link #write} left layers in place because it could not read them. */
  public boolean skippedFiles() {
    return !unreadableFiles.isEmpty();
  }

  /** Whether the files hold only the live layers of this flush, after {@link #write}. */
  public boolean hasPurged() {
    return purge && !skippedFiles();
  }

  /** Adds the layers of a bucket. */
  public void add(WindowLevel level, List<Layer> layers) {
    if (!layers.isEmpty()) {
      WindowLevel lifetime = level.compareTo(WindowLevel.DAY) < 0 ? level : WindowLevel.DAY;
      buckets.computeIfAbsent(lifetime, absent -> new ArrayList<>()).add(layers);
    }
  }

  /**
   * Lets flushes count each other's layers as live. Before storage format 6 namespaces shared their
   * files, and the first flush afterwards would otherwise rewrite all of them.
   */
  public static void shareLiveBytes(List<LayerFlush> flushes) {
    Map<Long, Long> total = new HashMap<>();
    for (LayerFlush flush : flushes) {
      flush.buckets.values().stream()
          .flatMap(List::stream)
          .flatMap(List::stream)
          .flatMap(layer -> Stream.ofNullable(baseOf(layer).reference()))
          // A blob has one namespace, and a restored one can have the id of another.
          .filter(stored -> !Blob.isBlob(stored.getFile()))
          .forEach(stored -> {
            total.merge(stored.getFile(), (long) stored.getLength(), Long::sum);
            flush.foreignBytes.merge(stored.getFile(), (long) -stored.getLength(), Long::sum);
          });
    }
    flushes.forEach(flush ->
        flush.foreignBytes.replaceAll((file, minusOwn) -> total.getOrDefault(file, 0L) + minusOwn));
  }

  /** Writes the files. Blocks. */
  public void write(HistoryFiles files, Supplier<HistoryFileWriter> newFile) {
    for (List<List<Layer>> group : buckets.values()) {
      Output output = new Output(files, newFile);
      List<StoredLayer> unmerged = new ArrayList<>();
      for (List<Layer> ofBucket : group) {
        List<Layer> layers = ofBucket.stream().map(this::unwrappedIfClean).toList();
        List<Layer> inputs = mergeReadable(layers, output);
        for (Layer layer : layers) {
          if (layer instanceof StoredLayer stored && !inputs.contains(layer)) {
            unmerged.add(stored);
          }
        }
      }
      Set<Long> rewritten = toRewrite(unmerged);
      unmerged.stream()
          .filter(layer -> rewritten.contains(layer.reference().getFile()))
          .forEach(layer -> tryReading(List.of(layer), () -> output.copy(layer)));
      output.finish();
    }
  }

  /** Merges some layers of a bucket, and returns which. */
  private List<Layer> mergeReadable(List<Layer> layers, Output output) {
    while (true) {
      List<Layer> inputs = toMerge(layers.stream().filter(this::isReadable).toList());
      if (tryReading(inputs, () -> output.merge(inputs))) {
        return inputs;
      }
    }
  }

  /**
   * Runs a step that reads layers, and returns false if one of their files is unreadable. The bytes
   * that the step has written by then stay unreferenced.
   */
  private boolean tryReading(List<? extends Layer> layers, Runnable step) {
    if (!layers.stream().allMatch(this::isReadable)) {
      return false;
    }
    try {
      step.run();
      return true;
    } catch (HistoryException e) {
      unreadableFiles.add(e.unreadableFile().orElseThrow(() -> e));
      return false;
    }
  }

  private boolean isReadable(Layer layer) {
    LayerReference reference = baseOf(layer).reference();
    return reference == null || !unreadableFiles.contains(reference.getFile());
  }

  /** Most stored layers have no cell of a deleted key, and need no rewrite. */
  private Layer unwrappedIfClean(Layer layer) {
    if (layer instanceof PrunedLayer pruned && pruned.base() instanceof StoredLayer) {
      int[] slots =
          hiddenSlots.computeIfAbsent(
              new Hidden(pruned.deletions(), pruned.before()),
              hidden -> hidden.deletions.slotsAfter(hidden.before));
      boolean[] dirty = {true};
      tryReading(List.of(pruned), () -> dirty[0] = pruned.hidesAny(slots));
      if (!dirty[0]) {
        noteReflected(pruned);
        return pruned.base();
      }
    }
    return layer;
  }

  private void noteReflected(Layer layer) {
    if (layer instanceof PrunedLayer pruned) {
      reflected.put(pruned.base(), pruned.deletions().count());
    }
  }

  private static Layer baseOf(Layer layer) {
    return layer instanceof PrunedLayer pruned ? pruned.base() : layer;
  }

  /** The layers of a bucket after this flush. Their sum is the same. */
  public List<Layer> apply(List<Layer> layers) {
    return layers.stream()
            .map(LayerFlush::baseOf)
            .noneMatch(base -> replacements.containsKey(base) || reflected.containsKey(base))
        ? layers
        : layers.stream().flatMap(this::replaced).toList();
  }

  private Stream<Layer> replaced(Layer layer) {
    Layer base = baseOf(layer);
    Stream<Layer> outputs = replacements.getOrDefault(base, List.of(base)).stream();
    if (layer instanceof PrunedLayer pruned) {
      // Keys may have been deleted while the files were written.
      int before = reflected.getOrDefault(base, pruned.before());
      return outputs.map(output -> PrunedLayer.of(output, before, pruned.deletions()));
    }
    return outputs;
  }

  private static List<Layer> toMerge(List<Layer> layers) {
    if (layers.size() > MAX_LAYERS) {
      return layers;
    }
    List<Layer> inputs = new ArrayList<>(layers);
    inputs.removeIf(StoredLayer.class::isInstance);
    long cells = inputs.stream().mapToLong(Layer::cells).sum();
    List<Layer> smallestFirst =
        layers.stream()
            .filter(StoredLayer.class::isInstance)
            .sorted(Comparator.comparingLong(Layer::cells))
            .toList();
    for (Layer layer : smallestFirst) {
      if (layer.cells() <= 2 * cells) {
        inputs.add(layer);
        cells += layer.cells();
      }
    }
    return inputs;
  }

  private Set<Long> toRewrite(List<StoredLayer> layers) {
    Compaction compaction = new Compaction();
    for (StoredLayer layer : layers) {
      LayerReference reference = layer.reference();
      compaction.add(reference.getFile(), reference.getFileBytes(), reference.getLength());
    }
    if (!purge) {
      compaction.addToEach(file -> foreignBytes.getOrDefault(file, 0L));
    }
    return compaction.choose(purge);
  }

  /** Writes layers to a sequence of files. */
  private final class Output {

    private final HistoryFiles files;
    private final Supplier<HistoryFileWriter> newFile;
    private final CellBlock block = new CellBlock();

    /** The layers in the open file, by the input that each replaces. */
    private final IdentityHashMap<Layer, LayerReference.Builder> written = new IdentityHashMap<>();

    private @Nullable HistoryFileWriter file;

    Output(HistoryFiles files, Supplier<HistoryFileWriter> newFile) {
      this.files = files;
      this.newFile = newFile;
    }

    void merge(List<Layer> inputs) {
      CellCursor cells = CellCursor.sumOf(inputs);
      if (cells.next()) {
        HistoryFileWriter open = open();
        written.put(
            baseOf(inputs.get(0)),
            StoredLayer.write(cells, CellCursor.ruleOf(inputs), block, open)
                .setGeneration(Layer.generationOf(inputs)));
      }
      for (Layer input : inputs) {
        replacements.put(baseOf(input), List.of());
        noteReflected(input);
      }
    }

    void copy(StoredLayer layer) {
      HistoryFileWriter open = open();
      written.put(layer, layer.copyTo(open));
    }

    private HistoryFileWriter open() {
      if (file != null && file.size() >= Compaction.FILE_BYTES) {
        finish();
      }
      if (file == null) {
        file = newFile.get();
      }
      return file;
    }

    void finish() {
      HistoryFileWriter finished = file;
      if (finished != null) {
        finished.finish();
        written.forEach((input, reference) ->
            replacements.put(
                input,
                List.of(
                    new StoredLayer(
                        files,
                        reference.setFile(finished.id()).setFileBytes(finished.size()).build()))));
        written.clear();
        file = null;
      }
    }
  }
}
