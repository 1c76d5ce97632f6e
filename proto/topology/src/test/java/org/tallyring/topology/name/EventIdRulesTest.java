package org.tallyring.topology.name;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EventIdRulesTest {

  @ParameterizedTest
  @CsvSource({
    "order-17, 6f726465722d3137",
    "0x00, 00",
    "0xfF01, ff01",
    "0x000102030405060708090a0b0c0d0e0f, 000102030405060708090a0b0c0d0e0f",
    "0f8fad5b-d9cb-469f-a165-70867728950e, 0f8fad5bd9cb469fa16570867728950e",
    "0F8FAD5B-D9CB-469F-A165-70867728950E, 0f8fad5bd9cb469fa16570867728950e",
    "0X00, 30583030",
    "x0x00, 7830783030",
    "sixteen bytes ok, 7369787465656e206279746573206f6b",
    "üüüüüüüü, c3bcc3bcc3bcc3bcc3bcc3bcc3bcc3bc",
    "msg_2KWPBgLlAfxdpx2AI54pPJ85f4W, 776042289aaf9d1064210082561ac925",
  })
  void parsesHexUuidAndStringIds(String text, String hex) {
    assertThat(EventIdRules.parse(text)).isEqualTo(HexFormat.of().parseHex(hex));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "0x",
        "0x0",
        "0x0g",
        "0x001",
        "0x 00",
        "a text of more than 128 bytes: 0123456789012345678901234567890123456789"
            + "01234567890123456789012345678901234567890123456789üüüü",
        "half a pair \ud800",
      })
  void returnsNullForAnInvalidId(String text) {
    assertThat(EventIdRules.parse(text)).isNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0x000102030405060708090a0b0c0d0e0f10",
        "seventeen bytes !",
        "0f8fad5b-d9cb-469f-a165-70867728950",
        "0f8fad5bd9cb469fa16570867728950e",
        "01ARZ3NDEKTSV4RRFFQ69G5FAV",
        "1541815603606036480",
      })
  void hashesLongIdsToSixteenBytes(String text) {
    assertThat(EventIdRules.parse(text)).hasSize(16).isNotEqualTo(EventIdRules.parse(text + "1"));
  }

  @Test
  void idsOfDifferentSourcesDiffer() {
    assertThat(EventIdRules.within("shop", "1"))
        .hasSize(16)
        .isEqualTo(EventIdRules.within("shop", "1"))
        .isNotEqualTo(EventIdRules.within("sho", "p1"))
        .isNotEqualTo(EventIdRules.within("blog", "1"));
  }

  @Test
  void formatsAnIdAsItWasWritten() {
    for (String id : new String[] {"e1", "0x00ff", "3f2b8c1e-7a54-4d09-9c33-5e1f0a6b7d21"}) {
      assertThat(EventIdRules.format(Objects.requireNonNull(EventIdRules.parse(id)))).isEqualTo(id);
    }
  }

  @Test
  void validatesTheLengthOfABinaryId() {
    assertThat(EventIdRules.violation(0)).isEqualTo("event_id: 0 bytes (expected: 1 to 16 bytes)");
    assertThat(EventIdRules.violation(1)).isNull();
    assertThat(EventIdRules.violation("sixteen bytes ok".getBytes(StandardCharsets.UTF_8).length))
        .isNull();
    assertThat(EventIdRules.violation(17))
        .isEqualTo("event_id: 17 bytes (expected: 1 to 16 bytes)");
  }
}
