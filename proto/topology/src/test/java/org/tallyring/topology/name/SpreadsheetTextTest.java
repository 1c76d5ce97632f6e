package org.tallyring.topology.name;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.StringLength;

final class SpreadsheetTextTest {

  @Property
  void noCellStartsAFormulaAndEveryCellReadsBack(
      @ForAll @StringLength(max = 8) @Chars({'\'', '=', '-', ';', '\n', '"', ' ', 'a'})
          String text) {
    String cell = SpreadsheetText.csvCell(text);
    String unquoted =
        cell.startsWith("\"") ? cell.substring(1, cell.length() - 1).replace("\"\"", "\"") : cell;

    assertThat(unquoted).doesNotContainPattern("(^|[;\\n])[ \"]*[=-]");
    assertThat(SpreadsheetText.unescape(unquoted)).isEqualTo(text);
  }
}
