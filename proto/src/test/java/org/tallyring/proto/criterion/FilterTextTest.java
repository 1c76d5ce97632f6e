package org.tallyring.proto.criterion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.Filter;

final class FilterTextTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          country=DE,device!=phone               | country IN DE; device NOT_IN phone
          country=Korea, Republic of,sales>=10   | country IN Korea, Republic of; sales AT_LEAST 10
          age=<18                                | age IN <18
          country in (DE, FR),sales<-1           | country IN DE/FR; sales BELOW -1
          city not in ("Washington, D.C.",Paris) | city NOT_IN Washington, D.C./Paris
          size in ("7"" (small)",L)              | size IN 7" (small)/L
          """)
  void parsesAndFormats(String text, String expected) {
    List<Filter> filters = FilterText.parse(text);

    assertThat(filters.stream().map(FilterTextTest::describe))
        .containsExactly(expected.split("; ", -1));
    for (Filter filter : filters) {
      assertThat(FilterText.parse(FilterText.format(filter))).containsExactly(filter);
    }
  }

  private static String describe(Filter filter) {
    return String.join(
        " ",
        filter.getName(),
        filter.getOperator().name().replace("OPERATOR_", ""),
        String.join("/", filter.getValuesList()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "country",
        "country=",
        "sales>ten",
        "sales>9223372036854775808",
        "country in ()",
        "country in (DE",
        "country in (DE)x"
      })
  void rejectsMalformedFilters(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> FilterText.parse(text));
  }
}
