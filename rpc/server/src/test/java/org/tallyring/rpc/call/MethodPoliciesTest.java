package org.tallyring.rpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Server;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.rpc.authentication.AuthSettings;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.transport.credential.ShownToken;

/**
 * Every gRPC method that there is, called about the namespace "shop" by everybody that there is.
 */
final class MethodPoliciesTest {

  private static final Instant NOW = Instant.parse("2026-12-21T10:00:00Z");

  private static final List<String> UNKNOWN = List.of("nobody", "stranger", "past");

  /** The callers that each RPC admits. Others are denied, and unknown ones are unauthenticated. */
  private static final String PERMITTED =
      """
      AdminService/AcceptBookieLoss: admin:* peer
      AdminService/AddLabel: admin:shop admin:* peer
      AdminService/BackUpRange: admin:* peer
      AdminService/CancelDrain: admin:* peer
      AdminService/CountReplicas: admin:* peer
      AdminService/CreateMetric: admin:shop admin:* peer
      AdminService/CreateNamespace: admin:shop admin:* peer
      AdminService/CreateSnapshot: admin:shop admin:* peer
      AdminService/DeleteKeys: admin:shop admin:* peer
      AdminService/DeleteMetric: admin:shop admin:* peer
      AdminService/DeleteMetricKeys: admin:shop admin:* peer
      AdminService/DeleteNamespace: admin:shop admin:* peer
      AdminService/DeleteSnapshot: admin:other admin:shop admin:* peer
      AdminService/DeleteThreshold: admin:shop admin:* peer
      AdminService/DeleteWebhook: admin:shop admin:* peer
      AdminService/DrainShard: admin:* peer
      AdminService/ExportSnapshot: admin:* peer
      AdminService/FinalizeUpgrade: admin:* peer
      AdminService/GetMetricStats: read:shop admin:shop read:* admin:* peer
      AdminService/GetNamespace: read:shop ingest:shop write:shop admin:shop read:* write:* admin:* peer
      AdminService/GetNamespaceUse: read:shop admin:shop read:* admin:* peer
      AdminService/GetStatus: read:* admin:* peer
      AdminService/GetUsage: read:other admin:other read:shop admin:shop read:* admin:* peer
      AdminService/HoldJournal: admin:* peer
      AdminService/HoldUpgrade: admin:* peer
      AdminService/ImportSnapshot: admin:* peer
      AdminService/ListBookies: read:* admin:* peer
      AdminService/ListHolds: admin:* peer
      AdminService/ListIncidents: read:shop admin:shop read:* admin:* peer
      AdminService/ListIncrements: read:shop admin:shop read:* admin:* peer
      AdminService/ListNamespaces: everybody who is known
      AdminService/ListRanges: read:* admin:* peer
      AdminService/ListSnapshots: admin:other admin:shop read:* admin:* peer
      AdminService/ListWebhooks: admin:shop admin:* peer
      AdminService/ReadCounted: admin:* peer
      AdminService/ReadLog: admin:* peer
      AdminService/Rebalance: admin:* peer
      AdminService/RecordRecovered: admin:shop admin:* peer
      AdminService/RecordTaskSuccess: admin:* peer
      AdminService/RemoveBookie: admin:* peer
      AdminService/RepairHistory: admin:* peer
      AdminService/RepairTime: admin:* peer
      AdminService/ResetUndoneSource: admin:shop admin:* peer
      AdminService/RestoreSnapshot: admin:* peer
      AdminService/SetNamespaceLimits: admin:* peer
      AdminService/SetThreshold: admin:shop admin:* peer
      AdminService/SetWebhook: admin:shop admin:* peer
      AdminService/SwapMetric: admin:shop admin:* peer
      AdminService/TestWebhook: admin:shop admin:* peer
      AdminService/UpdateCluster: admin:* peer
      AdminService/UpdateNamespace: admin:shop admin:* peer
      AdminService/VerifyRanges: admin:* peer
      AdminService/WatchEvents: read:shop admin:shop read:* admin:* peer
      CounterService/GetCounts: read:shop admin:shop read:* admin:* peer
      CounterService/GetSeries: read:shop admin:shop read:* admin:* peer
      CounterService/GetSourcePositions: write:shop admin:shop write:* admin:* peer
      CounterService/Record: ingest:shop write:shop admin:shop write:* admin:* peer
      CounterService/RecordStream: ingest:shop write:shop admin:shop write:* admin:* peer
      CounterService/SetAttributes: write:shop admin:shop write:* admin:* peer
      QueryService/Query: read:shop admin:shop read:* admin:* peer
      QueryService/WatchQuery: read:shop admin:shop read:* admin:* peer
      RangeService/AnnounceSnapshot: peer
      RangeService/CheckRule: peer
      RangeService/CollectTopK: peer
      RangeService/CutNamespace: peer
      RangeService/DeleteRangeKeys: peer
      RangeService/HandOffRange: peer
      RangeService/ListRangeIncidents: peer
      RangeService/PauseWebhook: peer
      RangeService/QueryCounts: peer
      RangeService/QuerySeries: peer
      RangeService/RecordForwarded: peer
      RangeService/ResetRangeSource: peer
      RangeService/SetRangeAttributes: peer
      RangeService/SettleNamespace: peer
      RangeService/StageNamespace: peer
      RangeService/TellTime: peer
      RangeService/TellUse: peer
      RangeService/WatchRangeEvents: peer
      ReadRoundService/ReadRound: everybody who is known
      ScanService/Scan: peer
      TopKService/GetBreakdown: read:shop admin:shop read:* admin:* peer
      TopKService/GetRank: read:shop admin:shop read:* admin:* peer
      TopKService/GetTopK: read:shop admin:shop read:* admin:* peer
      TopKService/GetTrending: read:shop admin:shop read:* admin:* peer
      TopKService/ListRanking: read:shop admin:shop read:* admin:* peer
      TopKService/WatchTopK: read:shop admin:shop read:* admin:* peer
      TopologyService/GetTopology: everybody who is known
      TopologyService/WatchTopology: everybody who is known
      """;

  @TempDir Path directory;

  private final Map<String, String> tokens = new LinkedHashMap<>();
  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    CallerFile file = new CallerFile(directory.resolve("callers"));
    tokens.put("nobody", "");
    tokens.put("stranger", "tallyring_made-up");
    tokens.put("past", file.add("past", Grant.parse("", "admin:*"), LocalDate.parse("2026-12-21")));
    for (String role :
        List.of(
            "read:other",
            "ingest:other",
            "write:other",
            "admin:other",
            "read:shop",
            "ingest:shop",
            "write:shop",
            "admin:shop",
            "metrics:*",
            "read:*",
            "write:*",
            "admin:*",
            "peer")) {
      tokens.put(
          role, file.add(role.replace(':', '-').replace("*", "all"), Grant.parse("", role), null));
    }
    Authenticator authenticator =
        Authenticator.of(new AuthSettings(directory.resolve("callers"), null), () -> NOW);
    String name = InProcessServerBuilder.generateName();
    server =
        GatedServer.start(
            name, authenticator, services().stream().map(MethodPoliciesTest::answering).toList());
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  /** All that were generated, so that none can be forgotten here. */
  private static List<ServiceDescriptor> services() throws Exception {
    List<ServiceDescriptor> services = new ArrayList<>();
    for (Class<?> one : List.of(AdminServiceGrpc.class, RangeServiceGrpc.class)) {
      URI generated = one.getResource(one.getSimpleName() + ".class").toURI();
      if (generated.getScheme().equals("jar")) {
        try (FileSystem jar = FileSystems.newFileSystem(generated, Map.of())) {
          addServices(jar.provider().getPath(generated), one.getPackageName(), services);
        }
      } else {
        addServices(Path.of(generated), one.getPackageName(), services);
      }
    }
    return services;
  }

  private static void addServices(Path one, String packageName, List<ServiceDescriptor> services)
      throws Exception {
    try (DirectoryStream<Path> others = Files.newDirectoryStream(one.getParent(), "*Grpc.class")) {
      for (Path file : others) {
        String name = file.getFileName().toString().replace(".class", "");
        services.add(
            (ServiceDescriptor)
                Class.forName(packageName + "." + name)
                    .getMethod("getServiceDescriptor")
                    .invoke(null));
      }
    }
  }

  /** A service that answers each call with an empty message. */
  private static ServerServiceDefinition answering(ServiceDescriptor service) {
    ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(service);
    for (MethodDescriptor<?, ?> method : service.getMethods()) {
      addTo(definition, method);
    }
    return definition.build();
  }

  private static <Q, R> void addTo(
      ServerServiceDefinition.Builder definition, MethodDescriptor<Q, R> method) {
    R nothing = prototype(method.getResponseMarshaller());
    ServerCallHandler<Q, R> handler =
        ServerCalls.asyncBidiStreamingCall(answers ->
            new StreamObserver<Q>() {
              @Override
              public void onNext(Q request) {
                answers.onNext(nothing);
              }

              @Override
              public void onError(Throwable failure) {}

              @Override
              public void onCompleted() {
                answers.onCompleted();
              }
            });
    definition.addMethod(method, handler);
  }

  @SuppressWarnings("unchecked") // All messages are made by protobuf.
  private static <T> T prototype(MethodDescriptor.Marshaller<T> marshaller) {
    return ((PrototypeMarshaller<T>) marshaller).getMessagePrototype();
  }

  /** The request about a namespace, wherever it is to be named. */
  private static Message about(String namespace, Message empty) {
    Message.Builder request = empty.toBuilder();
    for (FieldDescriptor field : empty.getDescriptorForType().getFields()) {
      if (field.getName().equals("namespace") && field.getType() == FieldDescriptor.Type.STRING) {
        return request.setField(field, namespace).build();
      }
      if (field.getName().equals("namespace") || field.getName().equals("batch")) {
        Message inner = (Message) empty.getField(field);
        String name = field.getName().equals("batch") ? "namespace" : "name";
        return request
            .setField(
                field,
                inner.toBuilder()
                    .setField(inner.getDescriptorForType().findFieldByName(name), namespace)
                    .build())
            .build();
      }
    }
    FieldDescriptor name = empty.getDescriptorForType().findFieldByName("name");
    return name == null ? empty : request.setField(name, namespace).build();
  }

  private <Q, R> Status call(MethodDescriptor<Q, R> method, String token) {
    @SuppressWarnings("unchecked") // As above.
    Q request =
        (Q)
            (method.getFullMethodName().contains("internal")
                ? prototype(method.getRequestMarshaller())
                : about("shop", (Message) prototype(method.getRequestMarshaller())));
    Metadata headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(ShownToken.AUTHORIZATION, "Bearer " + token);
    }
    CompletableFuture<Status> ended = new CompletableFuture<>();
    ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(status);
          }
        },
        headers);
    call.request(2);
    call.sendMessage(request);
    call.halfClose();
    return ended.join();
  }

  @Test
  void everyMethodLetsInWhoMayCallItAndNobodyElse() throws Exception {
    Map<String, List<String>> permitted = new TreeMap<>();
    for (ServiceDescriptor service : services()) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        String name = method.getFullMethodName().replaceFirst("^tallyring\\..*v1\\.", "");
        tokens.forEach((who, token) -> {
          Status status = call(method, token);
          if (UNKNOWN.contains(who)) {
            assertThat(status.getCode())
                .as("%s by %s", name, who)
                .isEqualTo(Status.Code.UNAUTHENTICATED);
          } else if (status.isOk()) {
            permitted.computeIfAbsent(name, none -> new ArrayList<>()).add(who);
          } else {
            assertThat(status.getCode())
                .as("%s by %s", name, who)
                .isEqualTo(Status.Code.PERMISSION_DENIED);
          }
        });
      }
    }
    StringBuilder table = new StringBuilder();
    permitted.forEach((method, callers) ->
        table
            .append(method)
            .append(": ")
            .append(
                callers.size() == tokens.size() - UNKNOWN.size()
                    ? "everybody who is known"
                    : String.join(" ", callers))
            .append('\n'));
    assertThat(table.toString()).isEqualTo(PERMITTED);
  }
}
