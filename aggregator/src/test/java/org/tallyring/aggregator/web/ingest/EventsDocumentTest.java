package org.tallyring.aggregator.web.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.proto.v1.Increment;

final class EventsDocumentTest {

  private static ObjectNode event(String key) {
    return Json.object().put("metric", "clicks").put("key", key);
  }

  @Test
  void aFractionalTimeMustAlsoBeInMilliseconds() {
    ObjectNode event = event("a").put("time", 1_796_119_200_000.5);

    assertThat(EventsDocument.event("", event, true, null, null).getEventTimeMillis())
        .isEqualTo(1_796_119_200_000L);
    event.put("time", 1_796_119_200.5);
    assertThatThrownBy(() -> EventsDocument.event("", event, true, null, null))
        .hasMessageContaining("looks like seconds, of 2026-12-01T10:00:00Z");
  }

  @Test
  void anInvalidKeyErrorNamesTheFieldOnce() {
    assertThatThrownBy(() -> EventsDocument.event("", event(""), true, null, null))
        .hasMessageContaining("INVALID_ARGUMENT: key: 0 bytes (expected: ");
    assertThatThrownBy(() -> EventsDocument.event("[1]", event("a\tb"), false, null, null))
        .hasMessageContaining("INVALID_ARGUMENT: [1].key: control character U+0009 at byte 1");
  }

  @Test
  void forwardsADecimalDeltaInTheFormThatStoredFingerprintsHave() {
    Increment increment =
        EventsDocument.event("", event("a").put("delta", 19.99), true, null, null);

    assertThat(increment.getDecimalDelta()).isEqualTo("19.99");
    assertThat(increment.hasDelta()).isTrue();
    assertThat(increment.getDelta()).isZero();
  }
}
