package org.tallyring.mapping;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ImmutableMap;
import java.math.BigDecimal;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class FormulaTest {
  private static final ImmutableMap<String, String> CELLS =
      ImmutableMap.of(
          "a", "6", "b", "0.1", "Unit Price", "2.55", "say \"x\"", "7", "#3", "-2", "zero", "0");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "a*\"Unit Price\" | 15.3",
        "b+b+b | 0.3",
        "a-2-1 | 3",
        "a/2/3 | 1",
        "1+a*2 | 13",
        "(1+a)*2 | 14",
        "-a*-#3 | -12",
        "1/3*a | 2",
        "\"say \"\"x\"\"\" | 7",
        "a * (1 - b) | 5.4"
      })
  void evaluatesExactlyWithTheUsualPrecedence(String formula, BigDecimal expected) {
    assertThat(evaluate(formula)).isEqualByComparingTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a*", "*a", "(a", "a)", "a b", "a^2", "sqrt(a)", "a;b", "\"a", "()"})
  void rejectsWhatIsNotArithmetic(String formula) {
    assertThatThrownBy(() -> evaluate(formula))
        .isInstanceOf(MappingException.class)
        .hasMessageContaining("columns and numbers with + - * /");
  }

  @Test
  void rejectsALongFormulaBeforeItNestsDeeply() {
    assertThatThrownBy(() -> evaluate("(".repeat(100_000)))
        .isInstanceOf(MappingException.class)
        .hasMessageContaining("at most 256 characters");
  }

  @Test
  void aDivisionByZeroRejectsTheRow() {
    assertThatThrownBy(() -> evaluate("a/(b*zero)"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("m: division by zero");
  }

  private static BigDecimal evaluate(String formula) {
    AmountColumns amounts = AmountColumns.parse("--amount", List.of("m=" + formula));
    return amounts.evaluate(
        "m", index -> new BigDecimal(CELLS.get(amounts.operands().get(index).text())));
  }
}
