package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** A swap over REST loses no setting and no count that its request does not name. */
@Tag(Tier.EXTENDED)
final class RestSwapIT {

  @RegisterExtension static final Processes processes = new Processes();

  private final Standalone cluster = Standalone.shared(processes);

  @Test
  void keepsOtherParametersAndDiscardsCountsOnlyOnRequest() throws Exception {
    String namespace =
        "{\"name\":\"rest-swap\",\"metrics\":[{\"name\":\"calls\",\"bucket\":\"10s\",\"horizon\":\"1m\"}]}";
    assertThat(cluster.api().post("/v1/namespaces", namespace).status()).isEqualTo(200);

    assertThat(swap("", "{\"strategy\":\"fixed_window\",\"horizon\":\"5m\"}"))
        .contains("\"bucket\":\"10s\"", "\"horizon\":\"5m\"");
    assertThat(swap("", "{\"strategy\":\"distinct\"}"))
        .contains("DISCARD_REQUIRED", "discard_counts=true");
    assertThat(swap("?discard_counts=true", "{\"strategy\":\"distinct\"}"))
        .contains("\"strategy\":\"distinct\"");
  }

  private String swap(String query, String body) throws Exception {
    URI metric =
        URI.create(
            "http://" + cluster.address() + "/v1/namespaces/rest-swap/metrics/calls" + query);
    HttpRequest request =
        HttpRequest.newBuilder(metric)
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString(body))
            .build();
    return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
  }
}
