package org.tallyring.export;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.topology.window.WindowLevel;

final class CsvFormatTest {

  @Test
  void escapesFormulasByDefault() throws IOException {
    assertThat(written(new CsvFormat(false, List.of()), "=1+1", "a, \"b\"", "'=1", "'a"))
        .isEqualTo(
            """
            namespace,metric,window,start,end,rank,key,count,revision
            shop,clicks,day,1970-01-01T00:00:00Z,1970-01-02T00:00:00Z,1,'=1+1,3,9
            shop,clicks,day,1970-01-01T00:00:00Z,1970-01-02T00:00:00Z,2,"a, ""b""\",3,9
            shop,clicks,day,1970-01-01T00:00:00Z,1970-01-02T00:00:00Z,3,''=1,3,9
            shop,clicks,day,1970-01-01T00:00:00Z,1970-01-02T00:00:00Z,4,'a,3,9
            """);
  }

  @Test
  void escapesFormulasForSpreadsheets() throws IOException {
    assertThat(written(new CsvFormat(true, List.of()), "=1+1", "+1", "-5", "@a", "a=1").lines())
        .first()
        .asString()
        .startsWith("\uFEFFnamespace");
    assertThat(
            written(new CsvFormat(true, List.of()), "=1+1", "+1", "-5", "@a", "a=1")
                .lines()
                .skip(1))
        .map(line -> line.split(",", -1)[6])
        .containsExactly("'=1+1", "'+1", "'-5", "'@a", "a=1");
  }

  @Test
  void escapesFormulasAfterSemicolonsAndTabs() throws IOException {
    assertThat(written(new CsvFormat(true, List.of()), "a;=1+1", "a\t@b", " =1", "a;b", "a\n=1"))
        .contains(",\"a;'=1+1\",", ",\"a\t'@b\",", ",' =1,", ",\"a;b\",", ",\"a\n'=1\",");
  }

  private static String written(FileFormat format, String... keys) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (FileFormat.Rows rows =
        format.begin(out, "shop", new MetricWindow("clicks", WindowLevel.DAY, 0), 9, 0)) {
      for (String key : List.of(keys)) {
        rows.write(
            RankedRow.newBuilder()
                .setRank(List.of(keys).indexOf(key) + 1L)
                .setKey(ByteString.copyFromUtf8(key))
                .setCount(3)
                .build(),
            Map.of());
      }
    }
    return out.toString(StandardCharsets.UTF_8);
  }
}
