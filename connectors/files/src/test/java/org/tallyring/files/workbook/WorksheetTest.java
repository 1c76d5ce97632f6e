package org.tallyring.files.workbook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.dhatim.fastexcel.Workbook;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WorksheetTest {

  @TempDir Path directory;

  @Test
  void readsCellsAsStringsAndDatesAsIso8601() throws IOException {
    Path file = directory.resolve("book");
    try (OutputStream out = Files.newOutputStream(file);
        Workbook workbook = new Workbook(out, "test", null)) {
      var sheet = workbook.newWorksheet("Sales");
      sheet.value(0, 0, "oak-desk");
      sheet.value(0, 2, 1250);
      sheet.value(0, 3, 0.1);
      sheet.value(0, 4, true);
      sheet.value(3, 0, LocalDateTime.of(2026, 11, 24, 5, 10, 1));
      sheet.style(3, 0).format("dd/mm/yyyy hh:mm").set();
      sheet.value(3, 1, LocalDate.of(2026, 11, 24));
      sheet.style(3, 1).format("[$-409]d-mmm-yy").set();
      sheet.value(3, 2, 46350);
      sheet.style(3, 2).format("#,##0.00").set();
      sheet.value(3, 3, 0.5);
      sheet.style(3, 3).format("h:mm").set();
      workbook.newWorksheet("Notes").value(0, 0, "x");
    }

    try (Worksheet sheet = Worksheet.open(file, null)) {
      assertThat(sheet.name()).isEqualTo("Sales");
      assertThat(rows(sheet))
          .containsExactly(
              "1: oak-desk||1250|0.1|true",
              "4: 2026-11-24T05:10:01|2026-11-24T00:00:00|46350|12:00:00");
    }
    assertThat(Worksheet.names(file)).containsExactly("Sales", "Notes");
    try (Worksheet sheet = Worksheet.open(file, "notes")) {
      assertThat(rows(sheet)).containsExactly("1: x");
    }
    assertThatThrownBy(() -> Worksheet.open(file, "Absent"))
        .isInstanceOf(IOException.class)
        .hasMessage("it has no sheet Absent (expected: one of Sales, Notes)");
  }

  @Test
  void supportsThe1904DateSystem() throws IOException {
    Path file = directory.resolve("mac.xlsx");
    try (OutputStream out = Files.newOutputStream(file);
        Workbook workbook = new Workbook(out, "test", null)) {
      var sheet = workbook.newWorksheet("Sales");
      sheet.value(0, 0, 44888.25);
      sheet.style(0, 0).format("dd/mm/yyyy hh:mm").set();
    }
    try (FileSystem parts = FileSystems.newFileSystem(file)) {
      Path part = parts.getPath("xl", "workbook.xml");
      String properties = Files.readString(part).replaceFirst("<workbookPr[^>]*/>", "");
      Files.writeString(
          part, properties.replaceFirst("(<workbook [^>]*>)", "$1<workbookPr date1904=\"1\"/>"));
    }

    try (Worksheet sheet = Worksheet.open(file, null)) {
      assertThat(rows(sheet)).containsExactly("1: 2026-11-24T06:00:00");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "-,-,-,-, 1 2 3 4",
    "1,-,7,-, 1 2 7 8",
    "2,-,-,9, 2 3 4 9",
    "-,3,-,-, 1 3 4 5",
  })
  void aRowWithoutANumberFollowsThePreviousRow(
      String first, String second, String third, String fourth, String numbers) throws IOException {
    Path file = directory.resolve("streamed.xlsx");
    try (OutputStream out = Files.newOutputStream(file);
        Workbook workbook = new Workbook(out, "test", null)) {
      workbook.newWorksheet("Sales").value(0, 0, 5);
    }
    String data =
        Stream.of(first, second, third, fourth)
            .map(number -> number.equals("-") ? "<row>" : "<row r=\"" + number + "\">")
            .map(start -> start + "<c><v>5</v></c><c><v>6</v></c></row>")
            .collect(Collectors.joining());
    try (FileSystem parts = FileSystems.newFileSystem(file)) {
      Path part = parts.getPath("xl", "worksheets", "sheet1.xml");
      Files.writeString(part, Files.readString(part).replaceFirst("<row .*</row>", data));
    }

    try (Worksheet sheet = Worksheet.open(file, null)) {
      assertThat(rows(sheet))
          .isEqualTo(Stream.of(numbers.split(" ")).map(number -> number + ": 5|6").toList());
    }
  }

  private static List<String> rows(Worksheet sheet) throws IOException {
    List<String> rows = new ArrayList<>();
    List<String> row = sheet.next();
    while (row != null) {
      if (!row.isEmpty()) {
        rows.add(sheet.number() + ": " + String.join("|", row));
      }
      row = sheet.next();
    }
    return rows;
  }
}
