package org.tallyring.systemtests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import com.google.common.collect.Maps;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.ReadRoundServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.rpc.call.MethodPolicies;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/**
 * Sends the bodies that take the most heap per byte to every RPC and every REST route of a server
 * with a small heap. Each shape starts at the size limit, and shrinks until the server decodes it.
 *
 * <p>All calls pass the same gate, so only a soak sends every shape to each. Otherwise each shape
 * goes to one RPC per port and size limit, and the routes that ingest nothing take turns.
 */
@Tag(Tier.INTEGRATIONS)
final class ExpansiveRequestsIT {

  private static final int MAX_BODY_BYTES = 8 << 20;
  private static final String INGEST_ROUTES = "/v1/(track|batch|b|.*/events|.*/attributes)";

  private static final List<ServiceDescriptor> PUBLIC_SERVICES =
      List.of(
          HealthGrpc.getServiceDescriptor(),
          ServerReflectionGrpc.getServiceDescriptor(),
          CounterServiceGrpc.getServiceDescriptor(),
          TopKServiceGrpc.getServiceDescriptor(),
          QueryServiceGrpc.getServiceDescriptor(),
          ReadRoundServiceGrpc.getServiceDescriptor(),
          TopologyServiceGrpc.getServiceDescriptor(),
          AdminServiceGrpc.getServiceDescriptor());
  private static final List<ServiceDescriptor> SHARD_SERVICES =
      List.of(RangeServiceGrpc.getServiceDescriptor(), ScanServiceGrpc.getServiceDescriptor());

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
          return new byte[0];
        }
      };

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone server;

  private final Random random = new Random(Seed.get());

  /** The size at which each shape was last accepted. Its next search starts just above that. */
  private final Map<String, Integer> accepted = new HashMap<>();

  @BeforeAll
  static void start() {
    server = Standalone.start(processes, List.of("-Xmx256m", "-XX:+ExitOnOutOfMemoryError"), 4);
  }

  @AfterEach
  void theServerStillCounts() {
    String event = "{\"metric\":\"clicks\",\"key\":\"lamp\"}";
    assertThat(server.api().post("/v1/namespaces/default/events", event).status()).isEqualTo(200);
  }

  /** Finds the largest size that is not too large, to within a factor of 1.5. */
  private void shrinkUntilAccepted(String shape, int limit, IntPredicate isTooLarge) {
    int size = limit;
    while (isTooLarge.test(size)) {
      int smaller = (int) (size * random.nextDouble(0.67, 0.9));
      size =
          size == limit ? Math.min(smaller, accepted.getOrDefault(shape, limit) * 5 / 4) : smaller;
    }
    accepted.merge(shape, size, Math::max);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyRpcResponds(boolean atShard) {
    SetMultimap<Integer, String> sent = HashMultimap.create();
    ManagedChannel channel = channel(atShard);
    try {
      for (ServiceDescriptor service : services(atShard)) {
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
          var requests = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
          Descriptor type =
              ((Message) Objects.requireNonNull(requests.getMessagePrototype()))
                  .getDescriptorForType();
          int limit = MethodPolicies.of(method).maxBytes() - 64;
          Map<String, IntFunction<ByteString>> shapes = shapes(type, 2);
          if (!Tier.isSoak()) {
            shapes.keySet().removeIf(shape -> !sent.put(limit, shape));
          }
          shapes.forEach((shape, body) ->
              shrinkUntilAccepted(
                  shape, limit, size -> isTooLarge(channel, method, body.apply(size))));
        }
      }
    } finally {
      channel.shutdownNow();
    }
  }

  private static Iterable<ServiceDescriptor> services(boolean atShard) {
    if (Tier.isSoak()) {
      return Iterables.concat(PUBLIC_SERVICES, SHARD_SERVICES);
    }
    return atShard ? SHARD_SERVICES : PUBLIC_SERVICES;
  }

  private static ManagedChannel channel(boolean atShard) {
    return Grpc.newChannelBuilder(
            atShard ? server.shardAddress(1) : server.address(),
            InsecureChannelCredentials.create())
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  /** Distinct unknown fields, and a list of empty elements for each repeated field. */
  private static Map<String, IntFunction<ByteString>> shapes(Descriptor type, int depth) {
    Map<String, IntFunction<ByteString>> shapes = new TreeMap<>();
    shapes.put("unknown", size -> encode(size / 5, (out, i) -> out.writeBool(100_000 + i, true)));
    for (FieldDescriptor field : type.getFields()) {
      int number = field.getNumber();
      if (field.isPackable()) {
        shapes.put(field.getFullName(), size -> wrap(number, ByteString.copyFrom(new byte[size])));
      } else if (field.isRepeated()) {
        shapes.put(field.getFullName(), size -> repeat(wrap(number, ByteString.EMPTY), size));
      } else if (field.getType() == FieldDescriptor.Type.MESSAGE && depth > 1) {
        shapes(field.getMessageType(), depth - 1)
            .forEach(
                (shape, body) -> shapes.putIfAbsent(shape, size -> wrap(number, body.apply(size))));
      }
    }
    return shapes;
  }

  private interface Element {
    void write(CodedOutputStream out, int index) throws IOException;
  }

  private static ByteString wrap(int field, ByteString value) {
    return encode(1, (out, i) -> out.writeBytes(field, value));
  }

  /** As many copies as fit into the size. */
  private static ByteString repeat(ByteString element, int size) {
    return ByteString.copyFrom(
        element.toString(ISO_8859_1).repeat(size / element.size()), ISO_8859_1);
  }

  private static ByteString encode(int count, Element element) {
    try (ByteString.Output bytes = ByteString.newOutput()) {
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      for (int i = 0; i < count; i++) {
        element.write(out, i);
      }
      out.flush();
      return bytes.toByteString();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  private boolean isTooLarge(
      ManagedChannel channel, MethodDescriptor<?, ?> method, ByteString body) {
    // This watch sends nothing until an event occurs.
    boolean silent = method.equals(RangeServiceGrpc.getWatchRangeEventsMethod());
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(silent ? Duration.ofSeconds(1) : Waits.TIMEOUT);
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            method.toBuilder(BYTES, BYTES).build(),
            random.nextInt(8) == 0 ? options.withCompression("gzip") : options);
    CompletableFuture<Status> outcome = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] response) {
            outcome.complete(Status.OK);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            outcome.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(body.toByteArray());
    call.halfClose();
    Status status = outcome.join();
    call.cancel("a watch has responded", null);

    assertThat(server.process().isAlive()).as(method.getFullMethodName()).isTrue();
    if (silent && status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return false;
    }
    assertThat(status.getCode())
        .as("%s: %s", method.getFullMethodName(), status)
        .isNotIn(Status.Code.DEADLINE_EXCEEDED, Status.Code.UNKNOWN, Status.Code.CANCELLED);
    return Objects.toString(status.getDescription()).startsWith("request: too large");
  }

  @Test
  void everyRouteResponds() throws IOException {
    Map<String, IntFunction<String>> shapes =
        new TreeMap<>(
            Map.of(
                "objects", size -> "[" + "{},".repeat(size / 3 - 2) + "{}]",
                "nested", size -> "[" + "{\"\":[[]]},".repeat(size / 10 - 1) + "0]",
                "numbers", size -> "1\n".repeat(size / 2),
                "strings", size -> "{\"key\":[" + "\"a\",".repeat(size / 4 - 4) + "0]}"));
    Iterator<String> turns = Iterators.cycle(shapes.keySet());
    try (HttpClient client = HttpClient.newHttpClient()) {
      for (var path : server.api().get("/openapi.json").body().path("paths").properties()) {
        for (String method : List.of("post", "put", "patch")) {
          if (path.getValue().has(method)) {
            String target = path.getKey().replace("{route}", "b").replaceAll("\\{\\w+}", "default");
            boolean takesAll = Tier.isSoak() || target.matches(INGEST_ROUTES);
            Maps.filterKeys(shapes, takesAll ? _ -> true : turns.next()::equals)
                .forEach((shape, body) ->
                    shrinkUntilAccepted(
                        shape,
                        MAX_BODY_BYTES,
                        size -> status(client, method, target, body.apply(size)) == 413));
          }
        }
      }
    }
  }

  private int status(HttpClient client, String method, String target, String body) {
    boolean gzip = random.nextBoolean() && target.matches(INGEST_ROUTES);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream output = gzip ? new GZIPOutputStream(bytes) : bytes) {
      output.write(body.getBytes(US_ASCII));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + server.address() + target))
            .header("content-encoding", gzip ? "gzip" : "identity")
            .method(
                method.toUpperCase(Locale.ROOT),
                HttpRequest.BodyPublishers.ofByteArray(bytes.toByteArray()))
            .timeout(Waits.TIMEOUT)
            .build();
    int status =
        client.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode();

    assertThat(status).as("%s %s", method, target).isLessThan(500);
    return status;
  }

  /** The server keeps a few thousand open, within its share of the heap. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void callsThatSendOnlyHeadersAreRejected(boolean atShard) {
    int calls = 20_000;
    AtomicInteger rejected = new AtomicInteger();
    ManagedChannel channel = channel(atShard);
    try {
      // A streaming call sends its headers at once.
      var check =
          HealthGrpc.getCheckMethod().toBuilder().setType(MethodType.BIDI_STREAMING).build();
      for (int i = 0; i < calls; i++) {
        channel
            .newCall(check, CallOptions.DEFAULT)
            .start(
                new ClientCall.Listener<>() {
                  @Override
                  public void onClose(Status status, Metadata trailers) {
                    if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
                      rejected.incrementAndGet();
                    }
                  }
                },
                new Metadata());
      }

      await().until(() -> rejected.get() > calls * 3 / 4);
    } finally {
      channel.shutdownNow();
    }
  }
}
