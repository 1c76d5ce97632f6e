package org.tallyring.systemtests.chaos;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * A write-ahead file of the increments that the driver sends, and of their outcomes.
 *
 * <p>Each line is a marker followed by columns: {@code +} about to be sent, {@code =} applied or
 * duplicate, {@code ?} in doubt, {@code -} rejected. The last three give the increment's id, and
 * the last two a reason. An increment that is sent twice with an event id may have two outcomes.
 * Writing is thread-safe.
 */
public final class SentJournal implements AutoCloseable {

  /** The combined outcome of all sends of an increment. */
  enum Outcome {
    /** At least one send was acknowledged: the increment must count once. */
    COUNTED,
    /** No send was acknowledged, and not all were rejected: it may count once. */
    IN_DOUBT,
    /** Every recorded outcome is a rejection: it must not count. */
    REJECTED
  }

  private final Path file;
  private final BufferedWriter out;

  /** Appends to the file, creating it if necessary. */
  public SentJournal(Path file) {
    this.file = file;
    try {
      out =
          Files.newBufferedWriter(
              file, StandardCharsets.UTF_8, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void sending(Sent sent) {
    line(
        "+\t%d\t%s\t%s\t%d\t%d"
            .formatted(sent.id(), sent.metric(), sent.key(), sent.delta(), sent.timeMillis()));
  }

  void counted(long id) {
    line("=\t" + id);
  }

  void inDoubt(long id, String reason) {
    line("?\t" + id + "\t" + reason);
  }

  void rejected(long id, String reason) {
    line("-\t" + id + "\t" + reason);
  }

  private synchronized void line(String line) {
    try {
      out.write(line);
      out.write('\n');
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Flushes to the operating system. Must be called before the recorded increments are sent. */
  synchronized void flush() {
    try {
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Passes each increment and its outcome to the reader, in send order. */
  void read(BiConsumer<Sent, Outcome> reader) {
    flush();
    // An hour has millions of increments, and a long GC pause in this JVM would stall every link.
    BitSet counted = new BitSet();
    BitSet inDoubt = new BitSet();
    BitSet rejected = new BitSet();
    Map<String, BitSet> idsByMarker = Map.of("=", counted, "?", inDoubt, "-", rejected);
    lines(columns -> {
      BitSet ids = idsByMarker.get(columns[0]);
      if (ids != null) {
        ids.set(Integer.parseInt(columns[1]));
      }
    });
    rejected.andNot(inDoubt);
    lines(columns -> {
      if (columns[0].equals("+")) {
        Sent sent =
            new Sent(
                Long.parseLong(columns[1]),
                columns[2],
                columns[3],
                Long.parseLong(columns[4]),
                Long.parseLong(columns[5]));
        int id = Math.toIntExact(sent.id());
        Outcome unacknowledged = rejected.get(id) ? Outcome.REJECTED : Outcome.IN_DOUBT;
        reader.accept(sent, counted.get(id) ? Outcome.COUNTED : unacknowledged);
      }
    });
  }

  private interface Line {
    void columns(String[] columns);
  }

  private void lines(Line line) {
    try (Stream<String> lines = Files.lines(file, StandardCharsets.UTF_8)) {
      lines.map(text -> text.split("\t", -1)).forEach(line::columns);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void close() {
    try {
      out.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
