package org.tallyring.shardserver.admin;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.tallyring.proto.v1.KindUsage;
import org.tallyring.proto.v1.NamespaceUsage;

/** Sums the usage of several ranges or shards. Results are sorted by descending heap, then name. */
final class UsageSums {

  private UsageSums() {}

  static List<NamespaceUsage> namespaces(Stream<NamespaceUsage> parts) {
    Map<String, NamespaceUsage> sums = new TreeMap<>();
    parts.forEach(part -> sums.merge(part.getNamespace(), part, UsageSums::add));
    return sums.values().stream().sorted(Comparator.comparing(sum -> -sum.getHeapBytes())).toList();
  }

  static List<KindUsage> kinds(Stream<KindUsage> parts) {
    Map<String, KindUsage> sums = new TreeMap<>();
    parts.forEach(part -> sums.merge(name(part), part, UsageSums::add));
    return sums.values().stream().sorted(Comparator.comparing(sum -> -sum.getHeapBytes())).toList();
  }

  private static String name(KindUsage usage) {
    return String.join(" ", usage.getNamespace(), usage.getMetric(), usage.getKind());
  }

  private static NamespaceUsage add(NamespaceUsage a, NamespaceUsage b) {
    NamespaceUsage.Builder sum = a.toBuilder();
    if (a.hasChargedBytes()) {
      sum.setChargedBytes(a.getChargedBytes() + b.getChargedBytes());
    }
    return sum.setQueryMillis(a.getQueryMillis() + b.getQueryMillis())
        .setHeapBytes(a.getHeapBytes() + b.getHeapBytes())
        .setDiskBytes(a.getDiskBytes() + b.getDiskBytes())
        .build();
  }

  private static KindUsage add(KindUsage a, KindUsage b) {
    return a.toBuilder()
        .setHeapBytes(a.getHeapBytes() + b.getHeapBytes())
        .setDiskBytes(a.getDiskBytes() + b.getDiskBytes())
        .build();
  }
}
