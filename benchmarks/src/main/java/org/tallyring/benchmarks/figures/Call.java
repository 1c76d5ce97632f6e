package org.tallyring.benchmarks.figures;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import redis.clients.jedis.Jedis;

/** What a service does, as a gRPC call and as the Redis command that does the same. */
enum Call {
  WRITE("Write 1 increment", CounterServiceGrpc.getRecordMethod(), 1),
  BATCH("Write 100 increments", CounterServiceGrpc.getRecordMethod(), 100),
  COUNT("Read a count", CounterServiceGrpc.getGetCountsMethod(), 0),
  TOP("Read the top 100", TopKServiceGrpc.getGetTopKMethod(), 0),
  CATEGORY("Read a category's top 20", QueryServiceGrpc.getQueryMethod(), 0);

  /** Counts the keys after a request id once, as {@code Record} does. */
  private static final String WRITE_SCRIPT =
      """
      if redis.call('SET', ARGV[1], 1, 'NX', 'EX', 3600) then
        for i = 2, #ARGV do
          for _, set in ipairs(KEYS) do redis.call('ZINCRBY', set, 1, ARGV[i]) end
        end
      end
      """;

  final String title;
  final String path;
  private final int increments;

  Call(String title, MethodDescriptor<?, ?> method, int increments) {
    this.title = title;
    this.path = "/" + method.getFullMethodName();
    this.increments = increments;
  }

  boolean writes() {
    return increments > 0;
  }

  /** The number of different requests, which together name every product about twice. */
  int requests() {
    return 2 * Shop.PRODUCTS / Math.max(1, increments);
  }

  /** Returns a random request. The load generator adds the id of a write. */
  Message request(Random random) {
    Supplier<ByteString> key =
        () -> ByteString.copyFromUtf8(Shop.product(random.nextInt(Shop.PRODUCTS)));
    return switch (this) {
      case WRITE, BATCH -> {
        RecordRequest.Builder write = RecordRequest.newBuilder().setNamespace(Shop.NAMESPACE);
        for (int i = 0; i < increments; i++) {
          write.addIncrementsBuilder().setMetric(Shop.METRIC).setKey(key.get());
        }
        yield write.build();
      }
      case COUNT ->
          GetCountsRequest.newBuilder()
              .setNamespace(Shop.NAMESPACE)
              .setMetric(Shop.METRIC)
              .addKeys(key.get())
              .build();
      case TOP ->
          GetTopKRequest.newBuilder()
              .setNamespace(Shop.NAMESPACE)
              .setMetric(Shop.METRIC)
              .setK(100)
              .build();
      case CATEGORY ->
          QueryRequest.newBuilder()
              .setNamespace(Shop.NAMESPACE)
              .setMetric(Shop.METRIC)
              .setRankKeys(true)
              .setK(20)
              .addWhere(
                  Filter.newBuilder()
                      .setName("category")
                      .setOperator(Filter.Operator.OPERATOR_IN)
                      .addValues(Shop.category(random.nextInt(Shop.CATEGORIES))))
              .build();
    };
  }

  /** Returns the range of the random numbers and the command, for {@code redis-benchmark}. */
  List<String> redisArguments(Jedis redis) {
    String key = "sku-" + Shop.RANDOM;
    String command =
        switch (this) {
          case WRITE, BATCH ->
              "EVALSHA %s %s %s id-%s%s"
                  .formatted(
                      redis.scriptLoad(WRITE_SCRIPT),
                      Shop.SETS.size(),
                      String.join(" ", Shop.SETS),
                      Shop.RANDOM.repeat(3),
                      (" " + key).repeat(increments));
          case COUNT -> "ZSCORE all " + key;
          case TOP -> "ZREVRANGE all 0 99 WITHSCORES";
          case CATEGORY -> "ZREVRANGE category-" + Shop.RANDOM + " 0 19 WITHSCORES";
        };
    int range = this == CATEGORY ? Shop.CATEGORIES : Shop.PRODUCTS;
    return Splitter.on(' ').splitToList("-r " + range + " " + command);
  }
}
