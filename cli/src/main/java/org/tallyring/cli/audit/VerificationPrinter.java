package org.tallyring.cli.audit;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.HexFormat;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.Mismatch;
import org.tallyring.proto.v1.RangeVerification;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;

/** Accumulates the results of ranges, then prints the mismatches and a summary line. */
final class VerificationPrinter {

  private static final String LIVE = "live";

  private final Console console;
  private final OutputFormat format;
  private final Listing found =
      new Listing(
          "found",
          "range",
          "state",
          "what",
          "namespace",
          "metric",
          "key",
          "window",
          "start",
          "stored",
          "replayed");
  private int verified;
  private long entries;
  private long keys;
  private long mismatches;

  VerificationPrinter(Console console, OutputFormat format) {
    this.console = console;
    this.format = format;
  }

  /**
   * Adds a range's result. Reports at once if it was not verified or its mismatches are truncated.
   */
  void print(RangeVerification range) {
    if (!range.getProblem().isEmpty()) {
      console.note("range " + range.getRangeId() + ": not verified: " + range.getProblem());
      return;
    }
    verified++;
    entries += range.getEntries();
    keys += range.getKeys();
    mismatches += range.getMismatchCount();
    range.getMismatchesList().forEach(mismatch -> add(range.getRangeId(), mismatch));
    if (range.getMismatchCount() > range.getMismatchesCount()) {
      console.note(
          "range "
              + range.getRangeId()
              + ": "
              + range.getMismatchCount()
              + " mismatches, of which "
              + range.getMismatchesCount()
              + " are shown");
    }
  }

  private void add(int rangeId, Mismatch mismatch) {
    boolean hasWindow = mismatch.getWindow() != Window.WINDOW_UNSPECIFIED;
    boolean hasStart = hasWindow && mismatch.getWindow() != Window.WINDOW_ALL;
    found.add(
        rangeId,
        mismatch.hasSnapshot() ? "snapshot " + position(mismatch.getSnapshot()) : LIVE,
        mismatch.getWhat(),
        mismatch.getNamespace(),
        mismatch.getMetric(),
        text(mismatch),
        hasWindow ? Windows.name(mismatch.getWindow()) : "",
        hasStart ? Instant.ofEpochMilli(mismatch.getStartMillis()).toString() : "",
        mismatch.getStored(),
        mismatch.getReplayed());
  }

  /** Formats the key. A producer session id is binary, so it is shown in hex. */
  private static String text(Mismatch mismatch) {
    ByteString key = mismatch.getKey();
    return mismatch.getNamespace().isEmpty()
        ? HexFormat.of().formatHex(key.toByteArray())
        : key.toStringUtf8();
  }

  static String position(JournalPosition position) {
    return position.getSegment()
        + ":"
        + position.getEntry()
        + (position.getPart() == 0 ? "" : "." + position.getPart());
  }

  /**
   * Prints the mismatches and the summary.
   *
   * @param total the number of ranges to verify
   * @return whether all ranges were verified without a mismatch
   */
  boolean end(int total) {
    String ranges = verified == total ? total + " ranges" : verified + " of " + total + " ranges";
    String summary = "verified %s, %d keys, %d mismatches".formatted(ranges, keys, mismatches);
    switch (format) {
      case TABLE -> {
        if (mismatches > 0) {
          found.print(format, console.out());
        }
        console.out().println(summary);
      }
      case TSV -> {
        found.print(format, console.out());
        console.note(summary);
      }
      case JSON -> {
        JsonLine.print(
            console.out(),
            json -> {
              json.writeNumberField("ranges", total);
              json.writeNumberField("verified", verified);
              json.writeNumberField("entries", entries);
              json.writeNumberField("keys", keys);
              json.writeNumberField("mismatches", mismatches);
              found.writeTo(json);
            });
        console.note(summary);
      }
    }
    console.out().flush();
    return verified == total && mismatches == 0;
  }
}
