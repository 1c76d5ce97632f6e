package org.tallyring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.client.Attributes;
import org.tallyring.client.TallyringClient;
import org.tallyring.testkit.Tier;

@Tallyring(
    metrics = {"clicks", "views"},
    attributes = "category")
@Tag(Tier.EXTENDED)
final class TallyringIT {

  private final TallyringServer constructorServer;

  TallyringIT(TallyringServer server) {
    constructorServer = server;
  }

  @RepeatedTest(2)
  void noTestSeesTheCountsOfAnother(TallyringClient client) {
    client.record("clicks", "oak-desk");
    client.record("views", "oak-desk");
    client.flush();

    assertThat(client.count("clicks", "oak-desk")).isEqualTo(1);
    assertThat(client.count("views", "oak-desk")).isEqualTo(1);
  }

  @Test
  void declaresAttributes(TallyringClient client) {
    assertThat(client.setAttributes(Attributes.of("oak-desk").set("category", "home")).applied())
        .isEqualTo(1);
  }

  @Test
  void codeUnderTestCanCreateItsOwnClient(TallyringServer server, TallyringClient client) {
    try (TallyringClient program =
        TallyringClient.builder().servers(server.address()).namespace(server.namespace()).build()) {
      program.record("clicks", "oak-desk");
    }

    assertThat(client.count("clicks", "oak-desk")).isEqualTo(1);
    assertThat(server).isEqualTo(constructorServer);
  }

  @Test
  void servesRestAtTheSameAddress(TallyringServer server, TallyringClient client)
      throws IOException, InterruptedException {
    client.record("clicks", "oak-desk");
    client.flush();
    String clicks =
        "http://%s/v1/namespaces/%s/metrics/clicks".formatted(server.address(), server.namespace());

    assertThat(get(clicks + "/counts/oak-desk?window=all")).contains("\"count\":1");
    await()
        .untilAsserted(
            () -> assertThat(get(clicks + "/top-k?window=all")).contains("\"id\":\"oak-desk\""));
  }

  private static String get(String uri) throws IOException, InterruptedException {
    HttpRequest request = HttpRequest.newBuilder(URI.create(uri)).build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body();
  }

  @Nested
  final class WithClassLevelNamespace {

    @BeforeAll
    static void count(TallyringClient client) {
      client.record("clicks", "oak-desk");
      client.flush();
    }

    @RepeatedTest(2)
    void allTestsSeeTheCountsFromBeforeAll(TallyringClient client) {
      assertThat(client.count("clicks", "oak-desk")).isEqualTo(1);
    }
  }
}
