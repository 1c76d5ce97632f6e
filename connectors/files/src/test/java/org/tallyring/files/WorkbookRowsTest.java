package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.dhatim.fastexcel.Workbook;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.files.workbook.Worksheet;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.MappingOptions;
import org.tallyring.mapping.RowOptions;

final class WorkbookRowsTest {

  @Test
  void onlyNumericCellsAreTypedAndOnlyAsAmounts(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("book.xlsx");
    try (OutputStream out = Files.newOutputStream(file);
        Workbook workbook = new Workbook(out, "test", null)) {
      var sheet = workbook.newWorksheet("Sales");
      sheet.value(0, 0, 1.125);
      sheet.value(1, 1, "filled from above");
      sheet.value(2, 0, "1.125");
    }
    // The library cannot write the results of formulas.
    try (FileSystem parts = FileSystems.newFileSystem(file)) {
      Path part = parts.getPath("xl", "worksheets", "sheet1.xml");
      String formulas =
          """
          <row r="4"><c r="A4"><f>A1</f><v>1.125</v></c></row>
          <row r="5"><c r="A5" t="str"><f>C1</f><v>2.000</v></c></row>\
          """;
      Files.writeString(
          part, Files.readString(part).replace("</sheetData>", formulas + "</sheetData>"));
    }
    InputColumns columns =
        MappingOptions.parse(Map.of("key", List.of("1"), "delta", List.of("1")), name -> name)
            .with(
                new RowOptions(
                    List.of(),
                    List.of(new ColumnRef("--fill-down", "1")),
                    null,
                    false,
                    false,
                    false));
    ReadRows read = new ReadRows();
    try (WorkbookRows rows =
        new WorkbookRows(Worksheet.open(file, null), columns, /* header= */ false)) {
      rows.begin(read);
      while (rows.readNext(read)) {
        // The handler collects the rows.
      }
    }
    assertThat(read.rows)
        .containsExactly(
            "1|1.125|null|null|1125E-3",
            "2|1.125|null|null|1125E-3",
            "3|1.125|null|null|1.125",
            "4|1.125|null|null|1125E-3",
            "5|2.000|null|null|2.000");
  }
}
