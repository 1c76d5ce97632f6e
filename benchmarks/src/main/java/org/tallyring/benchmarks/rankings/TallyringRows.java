package org.tallyring.benchmarks.rankings;

import static org.tallyring.benchmarks.rankings.Events.CLICKS;

import com.google.common.util.concurrent.AsyncCallable;
import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.benchmarks.rankings.Callers.Caller;
import org.tallyring.client.Query;
import org.tallyring.client.RecordTotals;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;

/** Loads a Tallyring server, and measures its rows. Not thread-safe. */
final class TallyringRows implements AutoCloseable {

  private static final String SHOP = "shop";
  private static final String TENANT = "tenant";
  private static final int TENANT_KEYS = 50;

  /** Enough identical queries for the server to maintain their ranking. */
  private static final int WARM_UP_CALLS = 4;

  private final Events events;
  private final RankingsTable table;
  private final Duration warmUp;
  private final Supplier<ServerCpu> cpu;
  private final TallyringClient shop;
  private final TallyringClient tenant;
  private final NetworkLoop loop = NetworkLoop.start("readers");
  private final List<ManagedChannel> channels;
  private int nextChannel;

  private int bursts;

  TallyringRows(
      String address,
      Supplier<ServerCpu> cpu,
      Events events,
      RankingsTable table,
      Duration warmUp) {
    this.cpu = cpu;
    this.events = events;
    this.table = table;
    this.warmUp = warmUp;
    shop = TallyringClient.builder().servers(address).namespace(SHOP).build();
    tenant = TallyringClient.builder().servers(address).namespace(TENANT).build();
    channels =
        Stream.generate(
                () -> loop.connect(NettyChannelBuilder.forTarget(address).usePlaintext()).build())
            .limit(Events.COUNTRIES.size() + 1)
            .toList();
    shop.namespaces().create(SHOP, List.of(CLICKS));
    shop.namespaces().addLabel(SHOP, CLICKS, Events.COUNTRY);
    tenant.namespaces().create(TENANT, List.of(CLICKS));
    IntStream.range(0, TENANT_KEYS).forEach(key -> tenant.record(CLICKS, ZipfKeys.key(key)));
  }

  void load() {
    events.load(shop);
    requireAcknowledged();
    // Snapshots and compaction follow the load, and would raise the first baseline.
    whileWriting(() -> Uninterruptibles.sleepUninterruptibly(warmUp));
  }

  void measure(String row) {
    whileWriting(() -> measureReads(row));
    requireAcknowledged();
  }

  private void measureReads(String row) {
    List<Caller> small = List.of(caller(TENANT, ranking("24h")));
    switch (row) {
      case "panels" ->
          measurePolls(row, pollers(Events.COUNTRIES.stream().map(TallyringRows::panel)), small);
      case TENANT -> measurePolls(row, small, List.of());
      default -> measurePolls(row, pollers(Stream.of(ranking(row))), List.of());
    }
  }

  private static Query ranking(String row) {
    return switch (row) {
      case "1h" -> last(1).rankKeys();
      case "24h" -> last(24).rankKeys();
      case "30d" -> last(Events.HOURS).rankKeys();
      case "country" -> panel(Events.COUNTRIES.get(0));
      case "offset" -> Query.of(CLICKS).rankKeys().offset(500);
      case "trending" -> Query.of(CLICKS).trending();
      default -> throw new IllegalArgumentException("row: " + row + " (expected: a ranking)");
    };
  }

  private static Query last(int hours) {
    return Query.of(CLICKS).window(WindowSelection.last(Duration.ofHours(hours)));
  }

  private static Query panel(String country) {
    return last(7 * 24).rankKeys().whereIn(Events.COUNTRY, country);
  }

  private void measurePolls(String row, List<Caller> callers, List<Caller> small) {
    table.measure(row, cpu, callers, WARM_UP_CALLS, small);
  }

  private void whileWriting(Runnable measurement) {
    SteadyWrites.during(
        count -> {
          events.send(shop, count);
          // The tenant's ranking must change between its polls too.
          if (bursts++ % 10 == 0) {
            tenant.record(CLICKS, ZipfKeys.key(bursts / 10 % TENANT_KEYS));
          }
        },
        measurement);
  }

  private void requireAcknowledged() {
    shop.flush();
    RecordTotals totals = shop.totals();
    if (totals.failed() + totals.inDoubt() > 0) {
      throw new IllegalStateException(
          "writes failed: " + totals + ". If the server is full, lower --keys or set TALLY_HEAP");
    }
  }

  private List<Caller> pollers(Stream<Query> rankings) {
    return rankings.map(ranking -> caller(SHOP, ranking)).toList();
  }

  /**
   * Each caller has its own connection, as with Redis. The client library would hide failures by
   * retries.
   */
  private Caller caller(String namespace, Query query) {
    var queries = QueryServiceGrpc.newFutureStub(channels.get(nextChannel++ % channels.size()));
    AsyncCallable<QueryResponse> call =
        () ->
            queries
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .query(
                    query.toProto().toBuilder()
                        .setNamespace(namespace)
                        .setRequireComplete(true)
                        .build());
    return new Caller(loop, call);
  }

  @Override
  public void close() {
    shop.close();
    tenant.close();
    channels.forEach(ManagedChannel::shutdownNow);
    loop.close();
  }
}
