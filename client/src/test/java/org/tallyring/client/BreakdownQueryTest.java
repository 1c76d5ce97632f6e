package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings("deprecation") // The deprecated API must keep working.
final class BreakdownQueryTest {

  private static final BreakdownQuery VIEWS = BreakdownQuery.of("views", WindowSelection.allTime());

  @Test
  void combinesFiltersOnSeveralLabels() {
    assertThat(VIEWS.where("country=DE").where("age=<18").toRequest("shop").getLabelsMap())
        .isEqualTo(Map.of("country", "DE", "age", "<18"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "country>=DE | where: country>=DE (expected: a label, = and a value, such as country=DE)",
        "country=FR  | where: country twice (expected: each label once)",
      })
  void rejectsInvalidLabelFilters(String condition, String message) {
    assertThatExceptionOfType(TallyringException.class)
        .isThrownBy(() -> VIEWS.where("country=DE").where(condition))
        .withMessageContaining(message);
  }
}
