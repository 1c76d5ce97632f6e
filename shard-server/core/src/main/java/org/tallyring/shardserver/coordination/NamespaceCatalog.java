package org.tallyring.shardserver.coordination;

import com.google.common.collect.Sets;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Maps names to namespace definitions. Immutable.
 *
 * <p>Names are hashed into partitions, and a modified copy shares all but one of them. So a change,
 * and finding it again, reads only that partition. Iteration sorts all names: a listener to views
 * should use {@link #changesSince} instead.
 */
public final class NamespaceCatalog extends AbstractMap<String, NamespaceDefinition> {

  /** A prime. It must not change, because the cursor of a listing is a partition. */
  public static final int PARTITIONS = 509;

  public static final NamespaceCatalog EMPTY =
      new NamespaceCatalog(Collections.nCopies(PARTITIONS, new Partition(Map.of(), Map.of())), 0);

  /** A creation, update or deletion. A recreated or restored namespace changes its uid. */
  public record Change(
      String name, @Nullable NamespaceDefinition before, @Nullable NamespaceDefinition after) {

    /** The earlier definition if its uid is no longer in use; otherwise null. */
    public @Nullable NamespaceDefinition removed() {
      return before != null && after != null && before.getUid() == after.getUid() ? null : before;
    }
  }

  private record Partition(
      Map<String, NamespaceDefinition> definitions, Map<String, Long> created) {}

  private final List<Partition> partitions;
  private final int size;

  private NamespaceCatalog(List<Partition> partitions, int size) {
    this.partitions = partitions;
    this.size = size;
  }

  public static NamespaceCatalog copyOf(Map<String, NamespaceDefinition> definitions) {
    if (definitions instanceof NamespaceCatalog catalog) {
      return catalog;
    }
    NamespaceCatalog catalog = EMPTY;
    for (var entry : definitions.entrySet()) {
      catalog = catalog.with(entry.getKey(), entry.getValue(), catalog.size);
    }
    return catalog;
  }

  public NamespaceCatalog with(NamespaceDefinition definition) {
    return with(definition.getName(), definition, created(definition));
  }

  /** Sets or, for null, removes a definition. {@code order} ranks it by creation. */
  public NamespaceCatalog with(String name, @Nullable NamespaceDefinition definition, long order) {
    Partition old = partitions.get(partitionOf(name));
    Partition changed = new Partition(new HashMap<>(old.definitions), new HashMap<>(old.created));
    changed.definitions.compute(name, (key, before) -> definition);
    changed.created.compute(name, (key, before) -> definition == null ? null : order);
    List<Partition> next = new ArrayList<>(partitions);
    next.set(partitionOf(name), changed);
    return new NamespaceCatalog(next, size + changed.definitions.size() - old.definitions.size());
  }

  public NamespaceCatalog without(String name) {
    return with(name, null, 0);
  }

  /** The differences from any other catalog, in no particular order. */
  public List<Change> changesSince(NamespaceCatalog earlier) {
    List<Change> changes = new ArrayList<>();
    for (int index = 0; index < PARTITIONS; index++) {
      Map<String, NamespaceDefinition> before = earlier.partitions.get(index).definitions;
      Map<String, NamespaceDefinition> after = partitions.get(index).definitions;
      if (!Objects.equals(before, after)) {
        for (String name : Sets.union(before.keySet(), after.keySet())) {
          if (!Objects.equals(before.get(name), after.get(name))) {
            changes.add(new Change(name, before.get(name), after.get(name)));
          }
        }
      }
    }
    return changes;
  }

  public List<NamespaceDefinition> unsorted() {
    return partitions.stream().flatMap(each -> each.definitions.values().stream()).toList();
  }

  /** All definitions in order of creation, which is the same on every shard. */
  public List<NamespaceDefinition> oldestFirst() {
    return unsorted().stream().sorted(Comparator.comparingLong(this::created)).toList();
  }

  private long created(NamespaceDefinition namespace) {
    String name = namespace.getName();
    return partitions.get(partitionOf(name)).created.getOrDefault(name, (long) size);
  }

  public Collection<NamespaceDefinition> partition(int index) {
    return Collections.unmodifiableCollection(partitions.get(index).definitions.values());
  }

  private static int partitionOf(Object name) {
    return Math.floorMod(name.hashCode(), PARTITIONS);
  }

  @Override
  public @Nullable NamespaceDefinition get(Object name) {
    return partitions.get(partitionOf(name)).definitions.get(name);
  }

  @Override
  public boolean containsKey(Object name) {
    return get(name) != null;
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public Set<Entry<String, NamespaceDefinition>> entrySet() {
    Map<String, NamespaceDefinition> sorted = new TreeMap<>();
    partitions.forEach(each -> sorted.putAll(each.definitions));
    return Collections.unmodifiableMap(sorted).entrySet();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof NamespaceCatalog catalog
        ? changesSince(catalog).isEmpty()
        : super.equals(other);
  }

  @Override
  public int hashCode() {
    return partitions.stream().mapToInt(each -> each.definitions.hashCode()).sum();
  }
}
