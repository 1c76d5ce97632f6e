package org.tallyring.systemtests.queries;

import com.google.common.collect.Maps;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.tallyring.client.Increment;
import org.tallyring.client.Namespaces;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.SourceUndo;
import org.tallyring.client.TallyringClient;

/** Loads a shop through a sequence that exercises every kind of correction. */
final class Corrections {

  private Corrections() {}

  /** The definition to start with: with a TTL, and without the last label of views. */
  static Map<String, Object> definition(Shop shop) {
    Map<String, Object> definition = shop.definition();
    definition.put("key_ttl", "800d");
    definition.put(
        "metrics",
        Shop.METRICS.stream()
            .map(name ->
                Map.of("name", name, "labels", Shop.labels(name).stream().limit(1).toList()))
            .toList());
    return definition;
  }

  /**
   * Records the facts and others, and corrects them.
   *
   * @return the facts that count afterwards
   */
  static List<Fact> load(
      Shop shop, List<Fact> facts, TallyringClient client, Consumer<List<Fact>> record) {
    Namespaces admin = client.namespaces();
    String namespace = shop.namespace();
    Instant longAgo = shop.watermark().minusDays(900).toInstant();
    record.accept(
        IntStream.range(0, 40)
            .mapToObj(i -> new Fact("views", "idle-" + i, longAgo, 1_000, Map.of()))
            .toList());

    List<Fact> early =
        facts.subList(0, facts.size() / 2).stream().map(Corrections::withoutDevice).toList();
    record.accept(early);
    List<Increment> mistake =
        early.stream().filter(fact -> !fact.metric().equals("sales")).map(Fact::increment).toList();
    try (SourceRecorder source = client.source("mistake")) {
      IntStream.range(0, mistake.size())
          .forEach(row -> source.record("file", row, mistake.get(row)));
      source.flush();
    }
    admin.addLabel(namespace, "views", "device");
    admin.deleteMetric(namespace, "sales");
    admin.createMetric(namespace, "sales");
    admin.deleteKeys(namespace, "rug", "/shop/Sofa");
    admin.deleteKeysWithPrefix(namespace, "/blog/lamp");
    admin.deletePrefixFromMetric(namespace, "views", "/shop/");
    List<Fact> remaining = new ArrayList<>(early);
    remaining.removeIf(fact -> fact.metric().equals("views") && fact.key().startsWith("/shop/"));
    remaining.removeIf(fact ->
        fact.metric().equals("sales")
            || List.of("rug", "/shop/Sofa").contains(fact.key())
            || fact.key().startsWith("/blog/lamp"));

    List<Fact> late = facts.subList(facts.size() / 2, facts.size());
    record.accept(late);
    try (SourceUndo undo = client.undo("mistake")) {
      IntStream.range(0, mistake.size()).forEach(row -> undo.check("file", row, mistake.get(row)));
      undo.verify();
      IntStream.range(0, mistake.size())
          .forEach(row -> undo.takeBack("file", row, mistake.get(row)));
      undo.finish();
    }
    admin.deleteKeysWithPrefix(namespace, "visitor-1");
    remaining.addAll(late);
    remaining.removeIf(fact -> fact.key().startsWith("visitor-1"));
    return remaining;
  }

  private static Fact withoutDevice(Fact fact) {
    return new Fact(
        fact.metric(),
        fact.key(),
        fact.time(),
        fact.delta(),
        Maps.filterKeys(fact.labels(), label -> !label.equals("device")));
  }
}
