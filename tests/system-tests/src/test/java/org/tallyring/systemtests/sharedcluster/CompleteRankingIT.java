package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** {@code page_size=all} over REST and in the CLI, with more than a page of unrelated keys. */
@Tag(Tier.EXTENDED)
final class CompleteRankingIT {

  private static final String NAMESPACE = "all-pages";
  private static final String RANKING =
      "/v1/namespaces/all-pages/metrics/%s/ranking?format=csv&page_size=all&%s";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void record() throws IOException {
    cluster = Standalone.shared(processes);
    cluster
        .api()
        .post(
            "/v1/namespaces",
            """
            {"name": "all-pages", "metrics": ["sold", "seen", "other", {"name": "high", "strategy": "max"},
              {"name": "low", "strategy": "min"}, {"name": "latest", "strategy": "last"},
              {"name": "hot", "strategy": "heavy_hitters"}]}
            """);
    StringBuilder events =
        new StringBuilder(
            """
            {"key": "a", "amounts": {"sold": 5, "high": 7, "low": 7, "latest": 7}}
            {"key": "b", "amounts": {"seen": 2, "high": 3, "low": 3, "latest": 3}}
            {"key": "y", "amounts": {"seen": 1}}
            {"key": "z", "amounts": {"sold": -4}}
            """);
    for (int key = 0; key < 2_100; key++) {
      events.append("{\"key\": \"k%d\", \"metric\": \"other\"}\n".formatted(key));
    }
    assertThat(cluster.api().post("/v1/namespaces/all-pages/events", events.toString()).status())
        .isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sold | include=seen                     | 1,a,5,0 2,b,0,2 3,y,0,1 4,z,-4,0
          sold | include=seen&keys=true           | 1,a,5,0 2,b,0,2 3,y,0,1 4,z,-4,0
          sold | include=seen&order=asc           | 1,z,-4,0 2,b,0,2 3,y,0,1 4,a,5,0
          sold | include=seen&ties=equal          | 1,a,5,0 2,b,0,2 2,y,0,1 4,z,-4,0
          sold | include=seen&offset=3            | 4,z,-4,0
          sold | include=seen&ties=equal&offset=2 | 2,y,0,1 4,z,-4,0
          sold | include=seen&zeros=false         | 1,a,5,0 2,z,-4,0
          sold | score=2*seen&zeros=false         | 1,b,0,4 2,y,0,2
          sold | include=high                     | 1,a,5,7 2,b,0,3 3,z,-4,
          sold | score=2*seen                     | 1,b,0,4 2,y,0,2 3,a,5,0 4,z,-4,0
          sold | score=2*high                     | 1,a,5,14 2,b,0,6
          sold | score=2*low                      | 1,a,5,14 2,b,0,6
          sold | score=2*latest                   | 1,a,5,14 2,b,0,6
          high | score=2*seen                     | 1,b,3,4 2,y,,2 3,a,7,0
          low  | include=sold                     | 1,b,3,0 2,a,7,5
          """)
  void listsEveryRowWithConsecutiveRanks(String metric, String query, String rows)
      throws IOException {
    List<String> expected = List.of(rows.split(" "));

    URI url = URI.create("http://" + cluster.address() + RANKING.formatted(metric, query));
    try (InputStream body = url.toURL().openStream()) {
      assertThat(new String(body.readAllBytes(), StandardCharsets.UTF_8).lines().skip(1))
          .isEqualTo(expected);
    }
    String all =
        "namespace=%s&metric=%s&page-size=all&output=csv&%s".formatted(NAMESPACE, metric, query);
    String[] options =
        Stream.of(all.split("&"))
            .map(option -> "--" + option.replace("=true", ""))
            .toArray(String[]::new);
    assertThat(cluster.tally().run("ranking", options).lines().stream().skip(1))
        .isEqualTo(expected);
  }

  @Test
  void anUnsupportedQueryFailsBeforeTheFirstRow() {
    for (String query : List.of("score=1*hot", "score=1*high&zeros=true")) {
      assertThat(cluster.api().get(RANKING.formatted("sold", query)).body().path("reason").asText())
          .isEqualTo("BAD_STRATEGY");
    }
  }
}
