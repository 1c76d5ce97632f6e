package org.tallyring.aggregator.web.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpMethod;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.Seed;

final class PlainEventsTest {

  private static final List<String> NAMES =
      List.of(
          "key metric delta time user event_id labels value maximum request_id specversion"
              .split(" ", -1));
  private static final List<String> VALUES =
      List.of(
          ("'a' '' 'é' '\\ud83d' '\\t' '3' '0x' '2026-01-15T10:30:00Z' 0 -0 1 -7 2.0 2.5 1e3 null true [] {}"
                  + " 1796119200 1796119200000 -9223372036854775808 9223372036854775808 {'a':'b','c':1.50} {'a':1,'a':2} {'a':{}}")
              .split(" ", -1));
  private static final List<String> BODIES =
      List.of(
          "@", "[@]", "[@,@]", "@\n@\n", "[@]@", "@[@]", "[[@]]", "[@,1]", "@ null", "[@", "@]",
          "[]", " ");

  private final Random random = new Random(Seed.get());

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String event() {
    List<String> fields = new ArrayList<>(List.of("'key':'lamp'", "'metric':'clicks'"));
    fields.removeIf(field -> random.nextInt(10) == 0);
    while (random.nextBoolean()) {
      fields.add("'" + any(NAMES) + "':" + any(VALUES));
    }
    Collections.shuffle(fields, random);
    return "{" + String.join(",", fields) + "}";
  }

  private static byte[] json(String body) {
    return body.replace('\'', '"').getBytes(UTF_8);
  }

  private static boolean acceptsLikeTheTree(byte[] body) {
    SentEvents plain = PlainEvents.read(body);
    if (plain != null) {
      assertThat(plain)
          .as(new String(body, UTF_8))
          .isEqualTo(
              EventsDocument.read(
                  EventsBody.of(AggregatedHttpRequest.of(HttpMethod.POST, "/"), body)));
    }
    return plain != null;
  }

  @Test
  void agreesWithTheTreeOnEveryValueOfEveryField() {
    for (String name : NAMES) {
      for (String value : VALUES) {
        String others = "{'key':'a','metric':'a',".replace("'" + name + "':'a',", "");
        acceptsLikeTheTree(json(others + "'" + name + "':" + value + "}"));
      }
    }
  }

  @Test
  void agreesWithTheTreeOnRandomAndDamagedBodies() {
    int accepted = 0;
    for (int i = 0; i < 10_000; i++) {
      byte[] body = json(String.format(any(BODIES).replace("@", "%s"), event(), event()));
      if (random.nextInt(4) == 0) {
        body[random.nextInt(body.length)] = (byte) random.nextInt(256);
      }
      accepted += acceptsLikeTheTree(body) ? 1 : 0;
    }
    assertThat(accepted).isGreaterThan(400);
  }

  @Test
  void acceptsAllItsFieldsUpToTheLimitOfEvents() {
    String event =
        "{'key':'a','metric':'m','delta':-2,'time':1796119200000,'user':'u','event_id':'e','labels':{'a':'b'}}\n";
    assertThat(acceptsLikeTheTree(json(event.repeat(EventsBody.MAX_EVENTS)))).isTrue();
    assertThat(PlainEvents.read(json(event.repeat(EventsBody.MAX_EVENTS + 1)))).isNull();
  }
}
