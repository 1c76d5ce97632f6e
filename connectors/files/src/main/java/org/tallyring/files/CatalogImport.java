package org.tallyring.files;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.content.Content;
import org.tallyring.mapping.AttributeParser;
import org.tallyring.mapping.MappingException;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.TextNormalizer;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Imports a catalog: files whose rows set the attributes of keys. That is idempotent, so the
 * cluster does not remember the files. An instance runs once, on one thread.
 */
public final class CatalogImport {

  private static final int PREVIEWED = 10;

  /** Receives the valid rows. */
  interface Sink {
    /**
     * Takes an update.
     *
     * @throws ConnectorException if the import cannot continue
     */
    void add(String file, long line, AttributeUpdate update);
  }

  private final ReplayPlan plan;
  private final Rejections rejections;
  private final Consumer<String> notes;
  private final TextNormalizer normalizer;
  private final AttributeParser parser;
  private final CheckedFiles files;

  /** The attributes that no valid row has named. */
  private final Set<String> unseen;

  private ByteString previousKey = ByteString.EMPTY;
  private long valid;
  private long leftOut;

  /**
   * Inspects the files, so that a missing column fails before anything changes.
   *
   * @param splits the values of {@code --split}
   * @throws ConnectorException if a file is ambiguous or unreadable
   */
  public CatalogImport(
      ReplayPlan plan,
      List<String> splits,
      List<InputFile> inputs,
      Rejections rejections,
      Consumer<String> notes) {
    this.plan = plan;
    this.rejections = rejections;
    this.notes = notes;
    normalizer = new TextNormalizer(plan.exactKeys());
    parser = new AttributeParser(plan.columns(), splits, normalizer);
    unseen = new LinkedHashSet<>(parser.names());
    files = new CheckedFiles(plan, Instant.now(), notes);
    files.check(inputs);
    files.settle(
        new NamespaceMetrics(NamespaceDefinition.getDefaultInstance(), List.of(), null),
        LogPositions.none(),
        /* detectsMarks= */ true);
  }

  /** The attributes that the import sets. */
  public List<String> attributes() {
    return parser.names();
  }

  /** Reads the files without a server, and passes on the first updates. */
  public Replay.Totals preview(Progress progress, Consumer<AttributeUpdate> first) {
    String failure =
        read(
            progress,
            (file, line, update) -> {
              if (valid <= PREVIEWED) {
                first.accept(update);
              }
            });
    return new Replay.Totals(valid, 0, leftOut, normalizer.changed(), failure, false, null);
  }

  /**
   * Sets the attributes. In the totals, the stale updates are the duplicates.
   *
   * @throws ConnectorException if the namespace lacks an attribute, and it cannot be declared
   */
  public Replay.Totals run(Progress progress, ReplayTarget target) {
    try (CatalogSink sink = new CatalogSink(target, rejections)) {
      sink.prepare(parser.names());
      String unreadable = read(progress, sink);
      String unsent = sink.finish();
      return new Replay.Totals(
          sink.applied(),
          sink.stale(),
          leftOut,
          normalizer.changed(),
          unsent == null ? unreadable : unsent,
          false,
          null);
    }
  }

  /** Returns why it has stopped before the end of the last file; null if it has not. */
  private @Nullable String read(Progress progress, Sink sink) {
    OptionEffects effects = new OptionEffects(plan, null, notes);
    long before = 0;
    for (Map.Entry<InputFile, FileForm> entry : files.forms().entrySet()) {
      InputFile file = entry.getKey();
      long start = before;
      FileRows handler =
          new FileRows(
              effects,
              time -> {},
              plan.columns().rows(),
              note -> files.noteOnce(file, file.name() + ": " + note));
      handler.passTo(new Rows(file, sink));
      try (Content content = file.content(bytes -> progress.readTo(start + bytes));
          RowSource rows = entry.getValue().opener().open(content.in())) {
        CheckedFiles.readAll(rows, handler, /* whole= */ true, read -> false);
        before += file.size();
      } catch (IOException e) {
        return CheckedFiles.unreadable(file, handler.lastLine(), e).getMessage();
      } catch (ConnectorException | MappingException e) {
        return e.getMessage();
      }
      if (handler.lastLine() == 0) {
        notes.accept(file.name() + ": nothing to set, the file has no rows");
      }
    }
    effects.report();
    if (valid > 0) {
      unseen.forEach(
          name -> notes.accept("--attribute " + name + " has no effect: no object has its field"));
    }
    return null;
  }

  /** Parses the rows of one file. */
  private final class Rows implements RowHandler {
    private final InputFile file;
    private final Sink sink;
    private boolean notedRepeatedKey;

    Rows(InputFile file, Sink sink) {
      this.file = file;
      this.sink = sink;
    }

    @Override
    public void row(RawRow row) {
      AttributeUpdate update;
      try {
        update = parser.parse(row);
      } catch (IllegalArgumentException invalid) {
        rejected(row.line(), String.valueOf(invalid.getMessage()));
        return;
      }
      // The export of a join has a row for each element of a list.
      if (!notedRepeatedKey && update.getVersion() == 0 && update.getKey().equals(previousKey)) {
        notedRepeatedKey = true;
        notes.accept(
            "%s:%s repeats the key %s, and the last row of a key wins. For a list, put its values into one cell and add --split"
                .formatted(file.name(), row.line(), previousKey.toStringUtf8()));
      }
      previousKey = update.getKey();
      unseen.removeIf(update::containsAttributes);
      valid++;
      sink.add(file.name(), row.line(), update);
    }

    @Override
    public void rejected(long line, String reason) {
      rejections.add(file.name() + ":" + line, reason);
    }

    @Override
    public void leftOut(long line) {
      leftOut++;
    }
  }
}
