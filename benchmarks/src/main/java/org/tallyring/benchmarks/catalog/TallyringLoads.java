package org.tallyring.benchmarks.catalog;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.process.FixedRate;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.rankings.ServerCpu;
import org.tallyring.client.Attributes;
import org.tallyring.client.Increment;
import org.tallyring.client.NamespaceUpdate;
import org.tallyring.client.Query;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.load.keys.ZipfKeys;

/** Loads a catalog into a standalone, and sends queries at fixed rates through the Java client. */
record TallyringLoads(
    Catalog catalog,
    TallyringClient client,
    GeneratedCluster servers,
    int warmUpSeconds,
    int seconds) {
  static final String NAMESPACE = "shop";
  private static final String METRIC = "sold";
  private static final int IMPORTERS = 2;
  private static final int BURSTS_PER_SECOND = 100;

  void measure() throws IOException, InterruptedException {
    client.namespaces().create(NAMESPACE, List.of(METRIC));
    client
        .namespaces()
        .update(NamespaceUpdate.of(NAMESPACE).attributes("category", "seller", "in_stock"));
    long now = System.currentTimeMillis();
    catalog.history((product, daysAgo, millisOfDay) ->
        client.record(
            Increment.builder(METRIC, ZipfKeys.key(product))
                .eventTimeMillis(now - TimeUnit.DAYS.toMillis(daysAgo) + millisOfDay)
                .build()));
    client.flush();
    long before = keyBytes();
    importCatalog();
    System.out.printf(
        Locale.ROOT,
        "heap of the attributes, with their values: %.1f B per key%n",
        (double) (keyBytes() - before) / catalog.products());

    AtomicBoolean done = new AtomicBoolean();
    FutureTask<Double> writes = new FutureTask<>(() -> write(done));
    Thread.ofPlatform().daemon().start(writes);
    Query week = Query.of(METRIC).window(WindowSelection.last(Duration.ofDays(7)));
    Random random = new Random(2);
    Supplier<Query> badges =
        () ->
            week.within("category")
                .ranksOf(
                    random
                        .ints(Catalog.BADGES, 0, catalog.products())
                        .mapToObj(ZipfKeys::key)
                        .toList());
    run(
        "top 20 of a category, in stock",
        Catalog.QUERIES_PER_SECOND,
        warmUpSeconds,
        () ->
            week.whereIn("category", Catalog.path(random.nextInt(Catalog.CATEGORIES)))
                .whereIn("in_stock", "true")
                .rankKeys()
                .k(20));
    // Badges share most of their code with the first load.
    run("48 badges", Catalog.BADGE_CALLS_PER_SECOND, warmUpSeconds / 3, badges);
    run(
        "48 badges with all levels",
        Catalog.BADGE_CALLS_PER_SECOND,
        warmUpSeconds / 12,
        () -> badges.get().allLevels());
    done.set(true);
    FixedRate.require(
        "writes", Objects.requireNonNull(Futures.getUnchecked(writes)), Catalog.WRITES_PER_SECOND);
  }

  private void importCatalog() {
    long start = System.nanoTime();
    try (ExecutorService threads = Executors.newFixedThreadPool(IMPORTERS)) {
      IntStream.range(0, IMPORTERS)
          .mapToObj(part ->
              CompletableFuture.runAsync(
                  () ->
                      client.setAttributes(() ->
                          IntStream.iterate(
                                  part,
                                  product -> product < catalog.products(),
                                  product -> product + IMPORTERS)
                              .mapToObj(product -> attributes(product, product))
                              .iterator()),
                  threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
    System.out.printf(
        Locale.ROOT,
        "import: %,.0f keys/s%n",
        catalog.products() * 1e9 / (System.nanoTime() - start));
  }

  private static Attributes attributes(int product, int like) {
    return Attributes.of(ZipfKeys.key(product))
        .set("category", Catalog.path(Catalog.category(like)))
        .set("seller", "seller-" + Catalog.seller(like))
        .set("in_stock", Boolean.toString(Catalog.inStock(like)));
  }

  /** The heap that the ranges account for keys and their attributes. */
  private long keyBytes() throws IOException {
    JsonNode usage =
        new ObjectMapper()
            .readTree(
                URI.create(servers.endpoint().url("/v1/usage?namespace=" + NAMESPACE))
                    .toURL()
                    .openStream());
    return usage.findParents("kind").stream()
        .filter(part -> part.path("kind").asText().equals("keys"))
        .mapToLong(part -> part.path("heap_bytes").asLong())
        .sum();
  }

  /** Sends sales, and changes 10 products per second. Returns the rate of the sales. */
  private double write(AtomicBoolean done) throws InterruptedException {
    ZipfKeys demand = catalog.demand();
    Random random = new Random(3);
    long start = System.nanoTime();
    long bursts = 0;
    try (ExecutorService changes = Executors.newSingleThreadExecutor()) {
      while (!done.get()) {
        for (int i = 0; i < Catalog.WRITES_PER_SECOND / BURSTS_PER_SECOND; i++) {
          client.record(METRIC, ZipfKeys.key(demand.choose(random)));
        }
        if (++bursts % 10 == 0) {
          Attributes change = attributes(random.nextInt(catalog.products()), random.nextInt());
          changes.execute(() -> client.setAttributes(change));
        }
        TimeUnit.NANOSECONDS.sleep(
            start + TimeUnit.SECONDS.toNanos(bursts) / BURSTS_PER_SECOND - System.nanoTime());
      }
    }
    return 1e9
        * bursts
        * Catalog.WRITES_PER_SECOND
        / BURSTS_PER_SECOND
        / (System.nanoTime() - start);
  }

  private void run(String name, int perSecond, int warmUp, Supplier<Query> queries) {
    // The rate rises, so that a cold JVM builds no backlog.
    for (int step = 1; step <= 4; step++) {
      send(perSecond * step / 4, warmUp / 4, queries);
    }
    ServerCpu cpu = ServerCpu.of(servers.pids().values());
    long start = System.nanoTime();
    Catalog.report(name, send(perSecond, seconds, queries), (System.nanoTime() - start) / 1e9);
    System.out.printf(
        Locale.ROOT,
        "  server: %.2f cores, without JIT compilation%n",
        ServerCpu.of(servers.pids().values()).coresSince(cpu));
  }

  /** Returns the latency of each query, from the time at which it was due. */
  private double[] send(int perSecond, int duration, Supplier<Query> queries) {
    List<CompletableFuture<Double>> latencies = new ArrayList<>();
    long start = System.nanoTime();
    for (int i = 0; i < perSecond * duration; i++) {
      long due = start + TimeUnit.SECONDS.toNanos(i) / perSecond;
      Query query = queries.get();
      Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(due - System.nanoTime()));
      latencies.add(
          client.async().query(query).thenApply(result -> (System.nanoTime() - due) / 1e6));
    }
    return latencies.stream().mapToDouble(CompletableFuture::join).toArray();
  }
}
