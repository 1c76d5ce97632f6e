package org.tallyring.systemtests.sharedcluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.TextNode;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Mutates the events, times and durations of valid REST requests, and expects no server error. The
 * property {@code fuzz.rounds} lengthens the run.
 */
@Tag(Tier.EXTENDED)
final class RestFuzzIT {

  private static final int ROUNDS = Integer.getInteger("fuzz.rounds", 30);
  private static final String PATH = "/v1/namespaces/fuzz";

  /** A path and an optional body per line. Backticks enclose the values to mutate. */
  private static final String REQUESTS =
      """
      /events {"key":`a`,"metric":`sales`,"delta":`1.5`,"time":`2026-01-02T03:04:05.678+01:00`}
      /events?partial=true [{"key":"a","metric":"sales"},{"key":"b","metric":"sales","delta":`2`,"time":`2026-01-02T03:04:05Z`}]
      /events?returning=`count`&age_ms=`5` {"key":"a","metric":"best","value":`3`,"user":`u`,"event_id":`0x01`}
      /events {"key":"a","amounts":{`sales`:`1`,"best":`2`},"labels":{`country`:`DE`}}
      /events {"key":"q","metric":"sales","delta":`1`,"maximum":`1000`,"last":`60s`}
      /events?partial=true {"key":"r","metric":"sales","limits":[{"maximum":`9`,"per":`week`},{"maximum":9,"last":`1d`}]}
      /events?partial=true {"key":"a","metric":"sales","limits":``,"amounts":``,"labels":``}
      /events {"specversion":`1.0`,"id":`1`,"source":`/s`,"type":`sales`,"subject":`a`,"time":`2026-01-02T03:04:05Z`}
      /events {"batch":[{"type":`track`,"messageId":`m`,"event":`sales`,"userId":`u`,"timestamp":`2026-01-02T03:04:05Z`,"properties":{"product_id":`a`}}]}
      /events?key=`items.sku`&amount=`sales=items.price*items.n` {"items":[{"sku":`a`,"price":`$1,250.50`,"n":`2`}]}
      /events?amount=`sales=n`&label=`country=c`&where=`c=DE`&default=`n=0` {"key":"a","n":`1`,"c":`DE`}
      /events?metric=`sales`&quota=`q` {"key":"s","q":{"maximum":`1000`,"per":`day`}}
      /events?metric=sales&changes=`debezium`&delta=n {"op":`u`,"before":{"key":`a`,"n":`1`},"after":{"key":"a","n":`2`}}
      /events?metric=sales&changes=debezium&delta=n {"schema":{"fields":[{"field":"after","fields":[{"field":"n","name":"io.debezium.data.VariableScaleDecimal"}]}]},"payload":{"op":"c","after":{"key":"a","n":{"value":`AQ==`,"scale":`2`}}}}
      /events?metric=sales&time=t {"key":"a","t":`Fri, 2 Jan 2026 3:04:05 PM +0100`}
      /events?metric=sales&time=t {"key":"a","t":`1767323045.5`}
      /events?metric=sales&time=t&time_zone=UTC&time_format=`dmy` {"key":"a","t":`02.01.2026 03:04`}
      /events?metric=sales&time=t&time_zone=UTC&time_format=`yyyy-MM-dd'T'HH:mm` {"key":"a","t":`2026-01-02T03:04`}
      /events?metric=sales&time=t&time_zone=UTC&time_format=excel {"key":"a","t":`46000.5`}
      /events?metric=sales&time=t&time_format=epoch_s {"key":"a","t":`1767323045`}
      /events?metric=sales&time=t&time_zone=UTC&time_format=epoch_day {"key":"a","t":`20000`}
      /query {"metric":"sales","last":`1h`,"k":`3`}
      /metrics/sales/top-k?window=`month`&at=`2026-01-02T03`&compare=`year`
      /metrics/sales/total?last=`PT24H`&compare=period
      /metrics/sales/counts/a?last=`1d`&at=`current`
      /metrics/sales/series/a?start=`2026-01`&end=`2026-03-01`&step=`month`
      """;

  private static final List<String> NUMBERS =
      List.of(
          ("0 -1 00 13 24 60 0.001 9999 2147483648 999999999999 9223372036854775807"
                  + " -9223372036854775808 9223372036854775808 1e19 1e400 1e999999999 1e-999999999"
                  + " 1e2147483647 1e-2147483648 1e99999999999")
              .split(" "));
  private static final List<String> STRINGS =
      List.of(
          ("+999999999-01-01T00:00:00Z -999999999-01-01T00:00:00Z +292278994-01-01T00:00:00Z"
                  + " 0001-01-01T00:00:00Z 0001-01-01 9999-12-31T23:59:59Z 9999-12-31 2026-02-30"
                  + " 999999999999d 106751991167d PT9223372036854775807S P106751991167300D 0ms"
                  + " NaN iso epoch_ns week year")
              .split(" "));
  private static final List<String> NODES =
      List.of("null", "true", "\"\"", "[]", "{}", "[null]", "[[1],{}]", "{\"\":[]}", "\"\\ud800\"");
  private static final String CHARACTERS = "019+-.,:/*=$%'\"\\()[]{}#~ \0TZEpd٣é−";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  private final Random random = new Random(Seed.get());

  @BeforeAll
  static void createNamespace() {
    cluster = Standalone.shared(processes);
    String definition =
        """
        {"name":"fuzz","time_zone":"Europe/Berlin","metrics":[{"name":"best","strategy":"max"},
         {"name":"sales","scale":2,"round":"half-up","horizon":"1m","labels":["country"]}]}\
        """;
    assertThat(cluster.api().post("/v1/namespaces", definition).status()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"+999999999", "-999999999", "-292275054"})
  void aTimeOutOfRangeRejectsOnlyItsEvent(String year) {
    String events =
        """
        [{"key":"ok","metric":"sales"},{"key":"ok","metric":"sales","time":"%s-01-01T00:00:00Z"}]\
        """
            .formatted(year);

    RestResponse response = cluster.api().post(PATH + "/events?partial=true", events);

    assertThat(response.body().at("/applied").asInt()).isEqualTo(1);
    assertThat(response.body().at("/rows/0/reason").asText()).isEqualTo("BAD_EVENT_TIME");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"key_ttl\":\"999999999999d\"",
        "\"retention\":\"day=999999999999d\"",
        "\"metrics\":[{\"name\":\"m\",\"horizon\":\"999999999999d\"}]"
      })
  void aDurationBeyond64BitsIsInvalid(String field) {
    RestResponse response = cluster.api().post("/v1/namespaces", "{\"name\":\"n\"," + field + "}");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.body().at("/message").asText()).contains("999999999999d");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/events", "/query"})
  void anExponentBeyond32BitsIsInvalid(String route) {
    assertThat(cluster.api().post(PATH + route, "{\"key\":1e99999999999}").status()).isEqualTo(400);
  }

  /** The Python and Node.js libraries recognize such an amount by this response. */
  @Test
  void anAmountThatRoundsToZeroReturnsTheCount() {
    String event = "{\"key\":\"rounded\",\"metric\":\"sales\",\"delta\":0.001}";

    assertThat(cluster.api().post(PATH + "/events?returning=count", event).body())
        .hasToString("{\"applied\":1,\"duplicate\":0,\"counts\":[0.0]}");
  }

  @Test
  void noMutationCausesAServerError() {
    List<String> failures = new ArrayList<>();
    for (int round = 0; round <= ROUNDS; round++) {
      for (String template : REQUESTS.lines().toList()) {
        String request = request(template, round == 0 ? 0 : 1 + random.nextInt(2));
        String[] parts = request.split(" ", 2);
        RestResponse response =
            parts.length == 1
                ? cluster.api().get(PATH + parts[0])
                : cluster.api().post(PATH + parts[0], parts[1]);
        if (round == 0 ? response.status() != 200 : response.status() >= 500) {
          failures.add(request + " returned " + response);
        }
      }
    }
    assertThat(failures).isEmpty();
  }

  private String request(String template, int mutations) {
    String[] pieces = template.split("`", -1);
    List<Integer> mutated = random.ints(mutations, 0, pieces.length / 2).boxed().toList();
    StringBuilder request = new StringBuilder(pieces[0]);
    for (int i = 1; i < pieces.length; i += 2) {
      boolean mutates = mutated.contains(i / 2);
      String value = mutates ? mutate(pieces[i]) : pieces[i];
      if (request.indexOf(" ") < 0) {
        request.append(URLEncoder.encode(value, UTF_8));
      } else if (mutates && random.nextInt(3) == 0) {
        request.append(any(random.nextBoolean() ? NUMBERS : NODES));
      } else {
        request.append(TextNode.valueOf(value));
      }
      request.append(pieces[i + 1]);
    }
    return request.toString();
  }

  private String mutate(String value) {
    int at = random.nextInt(value.length() + 1);
    String head = value.substring(0, at);
    String tail = value.substring(at);
    char character = CHARACTERS.charAt(random.nextInt(CHARACTERS.length()));
    return switch (random.nextInt(7)) {
      case 0 -> any(NUMBERS);
      case 1 -> any(STRINGS);
      case 2 -> random.nextBoolean() ? head : tail;
      case 3 -> head + tail.replaceFirst("[0-9]+", any(NUMBERS));
      case 4 -> head + character + tail;
      case 5 -> head + character + tail.replaceFirst("^.", "");
      default -> mutate(mutate(value));
    };
  }

  private String any(List<String> values) {
    return values.get(random.nextInt(values.size()));
  }
}
