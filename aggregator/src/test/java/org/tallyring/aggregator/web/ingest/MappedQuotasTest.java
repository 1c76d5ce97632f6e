package org.tallyring.aggregator.web.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.aggregator.fake.FakeRequest;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.proto.v1.NamespaceDefinition;

/** An event of another format has the quota that a plain event with the same fields has. */
class MappedQuotasTest {
  private static final String DATED = "'maximum':2,'start':'2026-12-17','end':'2027-01-17'";

  private static EventsBody body(String fields) {
    byte[] json = ("{" + fields.replace('\'', '"') + "}").getBytes(UTF_8);
    return EventsBody.of(FakeRequest.post("", json), json);
  }

  private static SentEvents mapped(String query, String fields) {
    return new ForeignEvents(
            new Parameters(FakeRequest.post(query, new byte[0]), ForeignEvents.PARAMETERS),
            new MappedMetrics(NamespaceDefinition.getDefaultInstance(), null))
        .read(body(fields), /* allSegment= */ false);
  }

  private static LimitedDelta quota(SentEvents sent) {
    assertThat(sent.malformed()).isEmpty();
    return sent.increments().get(0).getLimited();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        DATED,
        "'maximum':2,'per':'day'",
        "'maximum':2,'last':'1m'",
        "'limits':[{" + DATED + "},{'maximum':2,'per':'day'}]"
      })
  void everyPeriodIsAQuota(String fields) {
    LimitedDelta plain =
        quota(EventsDocument.read(body("'key':'a','metric':'calls'," + fields), null, null));

    assertThat(quota(mapped("metric=calls&key=id", "'id':'a'," + fields))).isEqualTo(plain);
    assertThat(quota(mapped("", "'specversion':'1.0','type':'calls','subject':'a'," + fields)))
        .isEqualTo(plain);
  }

  @Test
  void anIncompleteLimitDoesNotHideTheOthers() {
    String event = "'id':'a','limits':[{'maximum':9},{'maximum':2,'per':'day'}]";

    assertThat(mapped("metric=calls&key=id", event).malformed().values())
        .singleElement()
        .satisfies(error -> assertThat(error.getMessage()).startsWith("limits[0].per: none"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"quota=none", "time=start", "delta=maximum"})
  void mappedFieldsAreTheSendersData(String option) {
    assertThat(quota(mapped("metric=calls&key=id&" + option, "'id':'a'," + DATED)))
        .isEqualTo(LimitedDelta.getDefaultInstance());
  }
}
