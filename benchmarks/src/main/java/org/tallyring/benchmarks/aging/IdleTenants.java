package org.tallyring.benchmarks.aging;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;

/** Creates, writes and reads small namespaces, and knows their counts. Thread-safe. */
final class IdleTenants implements AutoCloseable {

  private static final List<String> METRICS = List.of("views", "clicks", "orders");
  private static final int KEYS = 50;
  private static final int TOP_KEY = KEYS - 1;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final String address;
  private final TallyringClient admin;
  private final ShardChannels channels = new ShardChannels();

  /** The views that each tenant's top key has received since the tenant was filled. */
  private final AtomicLongArray added;

  IdleTenants(String address, int capacity) {
    this.address = address;
    admin = TallyringClient.builder().servers(address).build();
    added = new AtomicLongArray(capacity);
  }

  /** Creates a tenant whose counts differ from those of all others. */
  void create(int tenant) {
    admin.namespaces().create(name(tenant), METRICS);
    List<Increment> increments = new ArrayList<>();
    for (String metric : METRICS) {
      for (int key = 0; key < KEYS; key++) {
        increments.add(increment(metric, key, initialCount(tenant, key)));
      }
    }
    record(tenant, increments);
  }

  /** Records one increment for one of the first tenants, and waits for the acknowledgement. */
  void writeToAny(int tenants) {
    int tenant = ThreadLocalRandom.current().nextInt(tenants);
    record(tenant, List.of(increment(METRICS.get(0), TOP_KEY, 1)));
    added.incrementAndGet(tenant);
  }

  /** Queries a tenant's top 10 over REST, and throws unless it has the generator's counts. */
  void checkTop(int tenant) throws IOException {
    String url = "http://%s/v1/namespaces/%s/metrics/%s/top-k?window=all&k=10";
    JsonNode result =
        JSON.readTree(
            URI.create(url.formatted(address, name(tenant), METRICS.get(0))).toURL().openStream());
    for (int row = 0; row < 10; row++) {
      JsonNode item = result.path("items").path(row);
      long expected = initialCount(tenant, TOP_KEY - row) + (row == 0 ? added.get(tenant) : 0);
      if (!item.path("id").asText().equals(key(TOP_KEY - row))
          || item.path("count").asLong() != expected) {
        throw new IOException(name(tenant) + " has a wrong ranking: " + result);
      }
    }
  }

  private void record(int tenant, List<Increment> increments) {
    var unused =
        CounterServiceGrpc.newBlockingStub(channels.channel(address))
            .withWaitForReady()
            .withDeadlineAfter(1, TimeUnit.MINUTES)
            .record(
                RecordRequest.newBuilder()
                    .setNamespace(name(tenant))
                    .addAllIncrements(increments)
                    .build());
  }

  private static Increment increment(String metric, int key, long delta) {
    return Increment.newBuilder()
        .setMetric(metric)
        .setKey(ByteString.copyFromUtf8(key(key)))
        .setDelta(delta)
        .build();
  }

  private static long initialCount(int tenant, int key) {
    return 1L + tenant + key;
  }

  private static String name(int tenant) {
    return "tenant-" + tenant;
  }

  private static String key(int key) {
    return "product-" + key;
  }

  @Override
  public void close() {
    channels.close();
    admin.close();
  }
}
