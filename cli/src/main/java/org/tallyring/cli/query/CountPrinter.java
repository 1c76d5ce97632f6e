package org.tallyring.cli.query;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.base.Joiner;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.output.MetadataFormatter;
import org.tallyring.cli.output.TextTable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.text.ResultTable;

/**
 * Prints the counts of several responses as one result. Reports the metadata of the worst response:
 * the one with the most missing ranges, or else the oldest, with the largest error bounds of any.
 */
abstract class CountPrinter {

  private static final Comparator<AnswerLabel> WORST_FIRST =
      Comparator.comparingInt(
              (AnswerLabel label) -> label.getRangesIncluded() - label.getRangesTotal())
          .thenComparingLong(label -> ProtoTimes.millis(label.getAsOfTime()));

  final PrintWriter out;
  private @Nullable AnswerLabel worst;

  private CountPrinter(PrintWriter out) {
    this.out = out;
  }

  static CountPrinter of(ResultFormat format, PrintWriter out, QueryRequest request) {
    return switch (format) {
      case TABLE -> new Table(out, request);
      case TSV -> new Tsv(out);
      case CSV -> new Csv(out);
      case JSON -> new Json(out, request);
    };
  }

  /** Adds the counts of the next response. */
  final void print(GetCountsResponse response) {
    AnswerLabel label = response.getLabel();
    AnswerLabel before = worst;
    worst = before == null ? label : worse(label, before);
    for (KeyCount count : response.getCountsList()) {
      print(
          count.getKey().toStringUtf8(),
          count.getAbsent() ? null : Decimals.of(count.getCount(), label.getScale()),
          count.hasSamplingError()
              ? Sampling.inMajorUnits(count.getSamplingError(), label.getScale())
              : null);
    }
  }

  private static AnswerLabel worse(AnswerLabel label, AnswerLabel other) {
    return (WORST_FIRST.compare(label, other) < 0 ? label : other)
        .toBuilder()
            .setExact(label.getExact() && other.getExact())
            .setMaxError(Math.max(label.getMaxError(), other.getMaxError()))
            .setStandardError(Math.max(label.getStandardError(), other.getStandardError()))
            .build();
  }

  /** Completes the output. */
  final void finish() {
    AnswerLabel label = worst;
    finish(label == null ? null : new MetadataFormatter(label));
    out.flush();
  }

  /** Prints the count of a key, which is null if it has no value. */
  abstract void print(String key, @Nullable Number count, @Nullable Number samplingError);

  /** Completes the output. The metadata is null if there was no response. */
  void finish(@Nullable MetadataFormatter label) {}

  private static List<Object> cells(String key, Object count, @Nullable Number samplingError) {
    return samplingError == null ? List.of(key, count) : List.of(key, count, samplingError);
  }

  private static final class Table extends CountPrinter {
    private final QueryRequest request;
    private final TextTable table = new TextTable("KEY", "COUNT");
    private final TextTable sampled = new TextTable("KEY", "COUNT", "SAMPLING_ERROR");
    private TextTable used = table;

    Table(PrintWriter out, QueryRequest request) {
      super(out);
      this.request = request;
    }

    @Override
    void print(String key, @Nullable Number count, @Nullable Number samplingError) {
      used = samplingError == null ? table : sampled;
      used.add(cells(key, count == null ? "-" : count, samplingError).toArray());
    }

    @Override
    void finish(@Nullable MetadataFormatter label) {
      if (label != null) {
        out.println(request.getNamespace() + "/" + request.getMetric() + ", " + label.window());
      }
      used.print(out);
      if (label != null) {
        out.println(label.quality());
      }
    }
  }

  private static final class Tsv extends CountPrinter {

    Tsv(PrintWriter out) {
      super(out);
    }

    @Override
    void print(String key, @Nullable Number count, @Nullable Number samplingError) {
      out.println(Joiner.on('\t').join(cells(key, count == null ? "" : count, samplingError)));
    }
  }

  private static final class Csv extends CountPrinter {
    private static final List<String> COLUMNS = List.of("key", "count");

    private final CsvWriter csv;

    Csv(PrintWriter out) {
      super(out);
      csv = new CsvWriter(out);
    }

    @Override
    void print(String key, @Nullable Number count, @Nullable Number samplingError) {
      csv.write(
          new ResultTable(
              samplingError == null ? COLUMNS : List.of("key", "count", "sampling_error"),
              List.of(cells(key, count == null ? "" : count, samplingError))));
    }

    @Override
    void finish(@Nullable MetadataFormatter label) {
      // The header of a result without keys.
      csv.write(new ResultTable(COLUMNS, List.of()));
    }
  }

  /** Streams, so that the number of keys is not limited by memory. */
  private static final class Json extends CountPrinter {
    private final JsonGenerator json;

    Json(PrintWriter out, QueryRequest request) {
      super(out);
      try {
        json =
            new JsonFactory().createGenerator(out).disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
        json.writeStartObject();
        json.writeStringField("namespace", request.getNamespace());
        json.writeStringField("metric", request.getMetric());
        json.writeArrayFieldStart("items");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    void print(String key, @Nullable Number count, @Nullable Number samplingError) {
      try {
        json.writeStartObject();
        json.writeStringField("id", key);
        json.writeObjectField("count", count);
        if (samplingError != null) {
          json.writeObjectField("sampling_error", samplingError);
        }
        json.writeEndObject();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    void finish(@Nullable MetadataFormatter label) {
      try (json) {
        json.writeEndArray();
        if (label != null) {
          label.writeFields(json);
        }
        json.writeEndObject();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      out.println();
    }
  }
}
