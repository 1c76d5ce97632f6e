package org.tallyring.query.text;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class QueryFormTest {

  @ParameterizedTest
  @CsvSource({"include, 8, m%d", "steps, 8, m%d", "where, 16, m>%d", "key, 10000, k%d"})
  void listsHaveTheirDocumentedLimits(String name, int limit, String format) {
    List<String> values = IntStream.rangeClosed(0, limit).mapToObj(format::formatted).toList();

    QueryForm.QUERY.parse(Map.of(name, values.subList(0, limit)), ByteString.EMPTY);
    assertThatThrownBy(() -> QueryForm.QUERY.parse(Map.of(name, values), ByteString.EMPTY))
        .hasMessageContaining(name + ": " + (limit + 1) + " (expected: at most " + limit);
  }
}
