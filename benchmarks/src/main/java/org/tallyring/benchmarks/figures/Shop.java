package org.tallyring.benchmarks.figures;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.client.Attributes;
import org.tallyring.client.Increment;
import org.tallyring.client.NamespaceUpdate;
import org.tallyring.client.TallyringClient;
import redis.clients.jedis.Jedis;

/** The data that both systems hold. Its names have the form that {@code redis-benchmark} draws. */
final class Shop {

  static final String NAMESPACE = "shop";
  static final String METRIC = "sold";
  static final int PRODUCTS = 100_000;
  static final int CATEGORIES = 1_000;

  /** The sorted sets that correspond to the windows in which Tallyring counts. */
  static final List<String> SETS = List.of("hour", "day", "month", "all");

  /** What {@code redis-benchmark} replaces with a random number of 12 digits. */
  static final String RANDOM = "__rand_int__";

  private Shop() {}

  static String product(int number) {
    return String.format(Locale.ROOT, "sku-%012d", number);
  }

  static String category(int number) {
    return String.format(Locale.ROOT, "category-%012d", number % CATEGORIES);
  }

  static String anyProduct() {
    return product(ThreadLocalRandom.current().nextInt(PRODUCTS));
  }

  /** Differs within a category, so that a ranking is not one tie. */
  private static int sales(int product) {
    return 1 + product % 997;
  }

  static void fill(TallyringClient client) {
    client.namespaces().create(NAMESPACE, List.of(METRIC));
    client.namespaces().update(NamespaceUpdate.of(NAMESPACE).attributes("category"));
    for (int i = 0; i < PRODUCTS; i++) {
      client.record(Increment.builder(METRIC, product(i)).delta(sales(i)).build());
    }
    client.flush();
    client.setAttributes(
        IntStream.range(0, PRODUCTS)
            .mapToObj(i -> Attributes.of(product(i)).set("category", category(i)))
            .toList());
  }

  static void fill(Jedis redis) {
    Multiset<String> all = HashMultiset.create();
    for (int category = 0; category < CATEGORIES; category++) {
      Multiset<String> members = HashMultiset.create();
      for (int i = category; i < PRODUCTS; i += CATEGORIES) {
        members.add(product(i), sales(i));
      }
      RedisServer.load(redis, category(category), members);
      members.forEachEntry(all::add);
    }
    SETS.forEach(set -> RedisServer.load(redis, set, all));
  }
}
