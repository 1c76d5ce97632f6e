package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.Ties;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** With equal ties, a response reports that k omits rows of its last rank. */
@Tag(Tier.EXTENDED)
final class OmittedTiesIT {

  private static final String NAMESPACE = "omitted-ties";
  private static final String NOTE =
      "more rows share the last rank than k includes; raise k, or read the ranking in pages";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void load() {
    cluster = Standalone.shared(processes);
    post(
        "",
        """
        {"name": "omitted-ties",
         "metrics": [{"name": "sold", "labels": ["maker", "shop"]}, "many", "thousand"]}
        """);
    List<String> events = new ArrayList<>();
    Map.of("desk", 9, "lamp", 7, "mug", 5, "rug", 5, "vase", 5, "pen", 1)
        .forEach((key, delta) ->
            events.add(
                """
                {"metric":"sold","key":"%1$s","delta":%2$d,"time":"2024-05-01T12:00:00Z",\
                "labels":{"maker":"%1$s-maker","shop":"%3$s"}}\
                """
                    .formatted(key, delta, delta > 5 ? "large" : "small")));
    for (int key = 0; key <= 1_000; key++) {
      events.add("{\"metric\":\"many\",\"key\":\"k%d\"}".formatted(key));
      if (key > 0) {
        events.add("{\"metric\":\"thousand\",\"key\":\"k%d\"}".formatted(key));
      }
    }
    post("/" + NAMESPACE + "/events", String.join("\n", events));
    List.of("sold", "many", "thousand")
        .forEach(metric -> cluster.api().awaitFreshRankings(NAMESPACE, metric));
  }

  private static void post(String path, String body) {
    RestResponse response = cluster.api().post("/v1/namespaces" + path, body);
    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
  }

  /** A plain query reads the collected ranking, and one with {@code except} scans. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # query                                                 | list            | rows | omitted
          sold/top-k?k=2&ties=equal                               | /items          |    2 | false
          sold/top-k?k=3&ties=equal                               | /items          |    3 | true
          sold/top-k?k=4&ties=equal                               | /items          |    4 | true
          sold/top-k?k=5&ties=equal                               | /items          |    5 | false
          sold/top-k?k=6&ties=equal                               | /items          |    6 | false
          sold/top-k?k=3                                          | /items          |    3 | false
          sold/top-k?k=3&ties=equal&except=x                      | /items          |    3 | true
          sold/top-k?k=5&ties=equal&except=x                      | /items          |    5 | false
          sold/top-k?k=2&ties=equal&order=asc                     | /items          |    2 | true
          sold/top-k?k=3&ties=equal&by=maker                      | /rows           |    3 | true
          sold/top-k?k=5&ties=equal&by=maker                      | /rows           |    5 | false
          sold/top-k?k=2&ties=equal&by=shop,key                   | /rows/1/items   |    2 | true
          sold/top-k?k=3&ties=equal&by=shop,key                   | /rows/1/items   |    3 | false
          sold/series?k=3&ties=equal&by=key&step=year             | /points/0/items |    3 | true
          sold/series?k=3&ties=equal&by=key&step=year&top=overall&start=2024-01-01&end=2025-01-01 | /points | 1 | true
          sold/series?k=5&ties=equal&by=key&step=year&top=overall&start=2024-01-01&end=2025-01-01 | /points | 1 | false
          sold/ranking?page_size=3&ties=equal                     | /items          |    3 | false
          sold/ranking?page_size=3&ties=equal&by=maker            | /rows           |    3 | false
          many/top-k?k=10&ties=equal&except=x                     | /items          |   10 | true
          many/top-k?k=100&ties=equal&except=x                    | /items          |  100 | true
          many/top-k?k=1000&ties=equal                            | /items          | 1000 | true
          thousand/top-k?k=1000&ties=equal                        | /items          | 1000 | false
          """)
  void restMarksTheListThatOmitsTies(String query, String list, int rows, boolean omitted) {
    JsonNode response = cluster.api().get("/v1/namespaces/omitted-ties/metrics/" + query).body();

    assertThat(response.at(list).size()).as("%s", response).isEqualTo(rows);
    assertThat(response.at(list.replaceFirst("[a-z]+$", "ties_omitted")).asBoolean())
        .isEqualTo(omitted);
    assertThat(response.findValues("ties_omitted")).hasSize(omitted ? 1 : 0);
    assertThat(response.path("note").asText()).isEqualTo(omitted ? NOTE : "");
  }

  @Test
  void topKServiceReportsThem() {
    GetTopKRequest request =
        GetTopKRequest.newBuilder()
            .setNamespace(NAMESPACE)
            .setWindow(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL))
            .setK(3)
            .setTies(Ties.TIES_EQUAL)
            .build();

    assertThat(cluster.api().rankings().getTopK(request).getTiesOmitted()).isTrue();
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      call.run(() ->
          assertThat(cluster.api().rankings().watchTopK(request).next().getTiesOmitted()).isTrue());
    }
  }

  @Test
  void theJavaClientReportsThem() {
    try (TallyringClient client =
        TallyringClient.builder().servers(cluster.address()).namespace(NAMESPACE).build()) {
      QueryResult result = client.query(Query.of("sold").rankKeys().k(3).equalTies());

      assertThat(result.total().tiesOmitted()).isTrue();
      assertThat(result.notes()).containsExactly(NOTE);
    }
  }

  @Test
  void theCommandLinePrintsTheNote() {
    String command = "top --namespace omitted-ties --metric sold --window all -k 3 --ties equal";

    assertThat(cluster.tally().succeed(command).stderr()).contains(NOTE);
  }
}
