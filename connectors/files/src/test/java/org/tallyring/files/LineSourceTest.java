package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.files.LineSource.Line;

final class LineSourceTest {

  private final ReadRows handler = new ReadRows();

  @Test
  void splitsAtLfAndCrLfAndReturnsAnUnterminatedLastLine() throws IOException {
    assertThat(read("a\nb\r\n\nc")).containsExactly("1:a", "2:b", "3:", "4:c");
  }

  @Test
  void aLoneCrEndsALineToo() throws IOException {
    assertThat(read("a\rb\r\rc\r\nd\r")).containsExactly("1:a", "2:b", "3:", "4:c", "5:d");
  }

  @Test
  void handlesACrLfThatIsSplitAcrossReads() throws IOException {
    String line = "k".repeat(99) + "\r\n";
    byte[] bytes = line.repeat(2_000).getBytes(StandardCharsets.UTF_8);

    assertThat(read(bytes)).hasSize(2_000);
    try (LineSource lines =
        new LineSource(
            new ByteArrayInputStream("a\r\nb\r\n".getBytes(StandardCharsets.UTF_8)) {
              @Override
              public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(2, length));
              }
            })) {
      lines.next(handler);
      assertThat(lines.span().end()).isEqualTo(3);
      lines.next(handler);
      assertThat(lines.span().end()).isEqualTo(6);
      assertThat(lines.next(handler)).isNull();
    }
  }

  @Test
  void aPushedBackLineKeepsItsSpan() throws IOException {
    try (LineSource lines = source("\uFEFFé\nb\n".getBytes(StandardCharsets.UTF_8))) {
      Line first = lines.next(handler);
      assertThat(lines.span().end()).isEqualTo(6);
      lines.next(handler);
      assertThat(lines.span().end()).isEqualTo(8);
      assertThat(first).isNotNull();
      lines.putBack(List.of(first));
      lines.next(handler);
      assertThat(lines.span().end()).isEqualTo(6);
    }
  }

  @Test
  void anEmptyFileHasNoLines() throws IOException {
    assertThat(read("")).isEmpty();
  }

  @Test
  void stripsAByteOrderMarkAtTheStartOfAnyLine() throws IOException {
    assertThat(read("\uFEFFa\n\uFEFFb\nc\uFEFF\n")).containsExactly("1:a", "2:b", "3:c\uFEFF");
  }

  @Test
  void aLineThatIsNotUtf8IsRejectedAndTheNextOneRead() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes("good\n".getBytes(StandardCharsets.UTF_8));
    bytes.writeBytes(new byte[] {'x', (byte) 0xC3, '(', '\n'});
    bytes.writeBytes("größe\n".getBytes(StandardCharsets.UTF_8));

    assertThat(read(bytes.toByteArray())).containsExactly("1:good", "3:größe");
    assertThat(handler.rejected)
        .containsExactly(
            "2: line: not UTF-8 (expected: UTF-8; set another encoding with --encoding)");
  }

  @Test
  void rejectsOverlongLinesAndContinues() throws IOException {
    String longest = "k".repeat(LineSource.MAX_LINE_BYTES);
    String text = "a\n" + longest + "\n" + longest + longest + "x\nb\n" + longest + "y";

    assertThat(read(text)).containsExactly("1:a", "2:" + longest, "4:b");
    assertThat(handler.rejectedLines()).containsExactly(3, 5);
  }

  @Test
  void returnsPushedBackLinesInOrder() throws IOException {
    try (LineSource lines = source("a\nb\nc\n".getBytes(StandardCharsets.UTF_8))) {
      Line a = lines.next(handler);
      Line b = lines.next(handler);
      assertThat(a).isNotNull();
      assertThat(b).isNotNull();
      lines.putBack(List.of(a, b));
      assertThat(lines.next(handler)).isEqualTo(a);
      assertThat(lines.next(handler)).isEqualTo(b);
      assertThat(lines.next(handler)).extracting(Line::number, Line::text).containsExactly(3L, "c");
    }
  }

  private List<String> read(String text) throws IOException {
    return read(text.getBytes(StandardCharsets.UTF_8));
  }

  private List<String> read(byte[] bytes) throws IOException {
    List<String> read = new ArrayList<>();
    try (LineSource lines = source(bytes)) {
      Line line = lines.next(handler);
      while (line != null) {
        read.add(line.number() + ":" + line.text());
        line = lines.next(handler);
      }
    }
    return read;
  }

  private static LineSource source(byte[] bytes) {
    return new LineSource(new ByteArrayInputStream(bytes));
  }
}
