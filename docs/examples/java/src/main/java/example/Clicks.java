package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;

import com.google.gson.Gson;
import com.google.gson.reflect.TypeToken;
import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceBlockingStub;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.RankedKey;
import org.tallyring.proto.v1.RecordRequest;

/**
 * Counts each word of standard input as a click, prints the new counts, and prints the top 3
 * whenever they change.
 *
 * <p>The arguments are an aggregator (default: 127.0.0.1:7070) and a namespace. For a secured
 * cluster, set TALLY_CA to the CA certificate's file and TALLY_TOKEN to a token.
 */
public final class Clicks {

  private static final String METRIC = "clicks";
  private static final String SERVICE_CONFIG = "/org/tallyring/proto/grpc_service_config.json";
  private static final SecureRandom RANDOM = new SecureRandom();

  private Clicks() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    // One channel serves all threads for the life of the process.
    ManagedChannel channel = connect(args.length > 0 ? args[0] : "127.0.0.1:7070");
    String namespace = args.length > 1 ? args[1] : "default";
    CounterServiceBlockingStub counters = CounterServiceGrpc.newBlockingStub(channel);
    GetTopKRequest top =
        GetTopKRequest.newBuilder().setNamespace(namespace).setMetric(METRIC).setK(3).build();
    Thread watcher = new Thread(new TopKWatcher(channel, top, Clicks::printRanking));
    watcher.start();
    try {
      BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        if (!line.isBlank()) {
          click(counters, namespace, Arrays.stream(line.strip().split("\\s+")).toList());
        }
      }
    } finally {
      watcher.interrupt();
      watcher.join();
      channel.shutdown().awaitTermination(5, SECONDS);
    }
  }

  private static ManagedChannel connect(String server) throws IOException {
    String ca = System.getenv("TALLY_CA");
    ChannelCredentials credentials =
        ca == null
            ? InsecureChannelCredentials.create()
            : TlsChannelCredentials.newBuilder().trustManager(new File(ca)).build();
    // Pings detect a dead connection, on which calls would otherwise wait without a retry.
    ManagedChannelBuilder<?> channel =
        Grpc.newChannelBuilder(server, credentials)
            .defaultServiceConfig(serviceConfig())
            .keepAliveTime(30, SECONDS)
            .keepAliveTimeout(10, SECONDS);
    String token = System.getenv("TALLY_TOKEN");
    if (token != null) {
      Metadata headers = new Metadata();
      headers.put(
          Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
      channel.intercept(MetadataUtils.newAttachHeadersInterceptor(headers));
    }
    return channel.build();
  }

  /** The default deadline and the retry policy, from the jar of tallyring-proto. */
  private static Map<String, Object> serviceConfig() throws IOException {
    try (Reader json =
        new InputStreamReader(RecordRequest.class.getResourceAsStream(SERVICE_CONFIG), UTF_8)) {
      return new Gson().fromJson(json, new TypeToken<Map<String, Object>>() {});
    }
  }

  private static void click(
      CounterServiceBlockingStub counters, String namespace, List<String> words) {
    List<ByteString> keys = words.stream().map(ByteString::copyFromUtf8).toList();
    // The idempotency key. gRPC's retries send the same request, so each click counts once.
    byte[] id = new byte[16];
    RANDOM.nextBytes(id);
    RecordRequest.Builder clicks =
        RecordRequest.newBuilder().setNamespace(namespace).setRequestId(ByteString.copyFrom(id));
    keys.forEach(key -> clicks.addIncrementsBuilder().setMetric(METRIC).setKey(key));
    try {
      counters.record(clicks.build());
    } catch (StatusRuntimeException failure) {
      // Some clicks may have counted, so sending them with a new id could count them twice.
      System.out.println("not acknowledged: " + failure.getMessage());
      return;
    }
    GetCountsRequest.Builder read =
        GetCountsRequest.newBuilder().setNamespace(namespace).setMetric(METRIC).addAllKeys(keys);
    for (KeyCount each : counters.getCounts(read.build()).getCountsList()) {
      System.out.println("count: " + each.getKey().toStringUtf8() + " " + each.getCount());
    }
  }

  private static void printRanking(List<RankedKey> items) {
    System.out.println(
        items.stream()
            .map(item -> item.getKey().toStringUtf8() + " " + item.getCount())
            .collect(joining(", ", "top: ", "")));
  }
}
