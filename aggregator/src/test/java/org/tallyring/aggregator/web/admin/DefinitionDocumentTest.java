package org.tallyring.aggregator.web.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.v1.MetricDefinition;

final class DefinitionDocumentTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          "strategy":"fixed_window"                                             | fixed_window
          "strategy":"fixed_window","bucket":"10s"                              | fixed_window 10s
          "strategy":"sliding_window","horizon":"30m"                           | sliding_window 30m
          "strategy":"fixed_window","bucket":"10s","horizon":"1m"               | fixed_window 10s horizon 1m
          "strategy":"morris"                                                   | morris
          "strategy":"morris","base":1.02                                       | morris 1.02
          "strategy":"heavy_hitters","map_size":64                              | heavy_hitters 64
          "strategy":"distinct","log2_registers":10                             | distinct 10
          "strategy":"fixed_window","labels":["a","b"],"scale":2,"minimum":-1.50 | fixed_window scale 2 minimum -1.50 by a, b
          """)
  void aMetricRoundTrips(String fields, String summary) throws IOException {
    MetricDefinition metric = parse(fields);
    ObjectNode document = Json.object();
    DefinitionDocument.write(document, metric);

    assertThat(new String(Json.bytes(document), UTF_8)).isEqualTo(json(fields));
    assertThat(MetricFields.summary(metric)).isEqualTo(summary);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          "base":1.02                         | base: requires the strategy morris
          "strategy":"morris","map_size":64   | map_size: requires the strategy heavy_hitters
          "strategy":"sliding_window"         | horizon: none (expected: up to 1h)
          "strategy":"morris","base":"1.02"   | base: "1.02" (expected: a number)
          "scale":7                           | scale: 7 (expected: 0 to 6)
          "strategy":"labels"                 | strategy: labels (expected: fixed_window, sliding_window, morris, heavy_hitters, distinct, max, min or last)
          """)
  void rejectsAnInvalidMetric(String fields, String message) {
    assertThatThrownBy(() -> parse(fields)).hasMessage("INVALID_ARGUMENT: " + message);
  }

  private static MetricDefinition parse(String fields) throws IOException {
    return DefinitionDocument.metric(
        RequestBody.of("body", Json.read(json(fields).getBytes(UTF_8)), DefinitionDocument.METRIC));
  }

  private static String json(String fields) {
    return "{\"name\":\"m\"," + fields + "}";
  }
}
