package org.tallyring.rpc.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.SetWebhookResponse;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.rpc.authentication.AuthSettings;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.transport.credential.ShownToken;

/** Authorization and auditing in the order in which a shard applies them. */
final class AuditedCallsTest {
  private static final Webhook WEBHOOK =
      Webhook.newBuilder().setName("chat").setUrl("https://hooks.example/T0").build();
  private static final NamespaceDefinition SHOP =
      NamespaceDefinition.newBuilder().setName("shop").addWebhooks(WEBHOOK).build();

  private final List<String> audit = new ArrayList<>();
  private Instant now = Instant.parse("2026-12-21T10:00:00Z");
  private final AuditLog log = new AuditLog(namespace -> Optional.of(SHOP), () -> now, audit::add);
  private boolean watchCancelled;
  private Authenticator authenticator;
  private Server server;
  private ManagedChannel channel;
  private AdminServiceGrpc.AdminServiceBlockingStub admin;

  private final class Shard extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void setWebhook(SetWebhookRequest request, StreamObserver<SetWebhookResponse> call) {
      call.onNext(
          log.around(AdminServiceGrpc.getSetWebhookMethod(), request, () -> stored(request)));
      call.onCompleted();
    }

    private static SetWebhookResponse stored(SetWebhookRequest request) {
      if (!request.getWebhook().equals(WEBHOOK)) {
        throw Status.INVALID_ARGUMENT
            .withDescription("webhook.url: " + request.getWebhook().getUrl())
            .asRuntimeException();
      }
      return SetWebhookResponse.newBuilder().setNamespace(SHOP).setSecret("whsec_1").build();
    }

    @Override
    public void watchEvents(WatchEventsRequest request, StreamObserver<WatchEventsResponse> call) {
      ((ServerCallStreamObserver<WatchEventsResponse>) call)
          .setOnCancelHandler(() -> watchCancelled = true);
      call.onNext(WatchEventsResponse.getDefaultInstance());
    }
  }

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    Path callers = directory.resolve("callers");
    String token =
        new CallerFile(callers)
            .add("ada", Grant.parse("", "admin:shop"), LocalDate.parse("2026-12-22"));
    authenticator = Authenticator.of(new AuthSettings(callers, null), () -> now);
    String name = InProcessServerBuilder.generateName();

    server = GatedServer.start(name, authenticator, List.of(new Shard().bindService()));
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    Metadata headers = new Metadata();
    headers.put(ShownToken.AUTHORIZATION, "Bearer " + token);
    admin =
        AdminServiceGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .withDeadlineAfter(Duration.ofSeconds(10));
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void theAuditLogHasNoWebhookUrls() {
    SetWebhookRequest.Builder request =
        SetWebhookRequest.newBuilder().setNamespace("shop").setWebhook(WEBHOOK);
    admin.setWebhook(request.build());
    request.getWebhookBuilder().setUrl(WEBHOOK.getUrl() + "/not valid");
    assertThatThrownBy(() -> admin.setWebhook(request.build())).hasMessageContaining("not valid");

    assertThat(audit)
        .hasSize(2)
        .allSatisfy(line ->
            assertThat(line)
                .contains("\"chat\"")
                .doesNotContain("hooks.example", "not valid", "whsec"));
  }

  @Test
  void anIdleWatchEndsWhenItsTokenExpires() {
    Iterator<WatchEventsResponse> watch =
        admin.watchEvents(WatchEventsRequest.newBuilder().setNamespace("shop").build());
    watch.next();
    authenticator.reload();
    assertThat(watchCancelled).isFalse();

    now = now.plus(Duration.ofDays(1));
    authenticator.reload();

    assertThatThrownBy(watch::next).hasMessageStartingWith("UNAUTHENTICATED");
    assertThat(watchCancelled).isTrue();
  }
}
