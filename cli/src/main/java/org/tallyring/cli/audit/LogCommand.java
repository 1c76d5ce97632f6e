package org.tallyring.cli.audit;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.LogEntry;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.proto.v1.ReadLogResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "log",
    description = {
      "Prints the journal of a range: which owner wrote what, and when it was accepted.",
      "Each line is a batch, the start of a segment, or a change to a namespace."
    },
    footer = {
      "",
      "Examples:",
      "  tally log 17 --namespace shop --rows --output tsv",
      "  tally log 17 --from 4:120 --limit 10"
    })
public final class LogCommand extends ReportCommand {

  private static final Pattern POSITION =
      Pattern.compile("(\\d{1,18}):(\\d{1,18})(?:\\.(\\d{1,9}))?");

  @Parameters(
      paramLabel = "RANGE",
      arity = "0..*",
      description = "The range ids, printed in this order; see `tally ranges`.")
  private List<Integer> rangeIds = new ArrayList<>();

  @Option(names = "--all", description = "Print all ranges.")
  private boolean all;

  @Option(
      names = "--from",
      paramLabel = "SEGMENT:ENTRY",
      description =
          "The position of the first entry; needs exactly one range. Default: the oldest"
              + " retained entry.")
  private @Nullable String from;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "The maximum number of entries per range. Default: all current entries.")
  private @Nullable Long limit;

  @Option(
      names = "--namespace",
      paramLabel = "NAME",
      description = "Print only the entries of this namespace. Default: all.")
  private @Nullable String namespace;

  @Option(
      names = "--counted",
      description =
          "Print one line per counted increment, omitting those with duplicate event"
              + " ids. Needs the journal from its first entry; see `journal.retention`.")
  private boolean counted;

  @Option(names = "--rows", description = "Print one line per increment instead of one per batch.")
  private boolean rows;

  @Override
  public void run() {
    if (all != rangeIds.isEmpty()) {
      throw CliException.usage("RANGE", rangeIds, "range ids, or --all");
    }
    NameArguments.checkRanges(rangeIds);
    if (from != null && rangeIds.size() != 1) {
      throw CliException.usage("--from", from, "one range only");
    }
    if (limit != null && limit < 1) {
      throw CliException.usage("--limit", limit, "1 or more");
    }
    ReadLogRequest.Builder request =
        ReadLogRequest.newBuilder()
            .setLimit(limit == null ? 0 : limit)
            .setNamespace(namespace == null ? "" : NameArguments.checked("--namespace", namespace))
            .setCounted(counted);
    if (from != null) {
      request.setFrom(place(from));
    }
    LogPrinter printer =
        new LogPrinter(
            console,
            output.format(),
            counted
                ? LogPrinter.Detail.COUNTED
                : rows ? LogPrinter.Detail.ROWS : LogPrinter.Detail.BATCHES);
    for (int rangeId : all ? allRanges(connection()) : rangeIds) {
      print(request.build().toBuilder().setRangeId(rangeId), printer);
    }
    console.out().flush();
  }

  static List<Integer> allRanges(ServerConnection connection) {
    return connection.topology().getRangesList().stream().map(RangeOwnership::getRangeId).toList();
  }

  private void print(ReadLogRequest.Builder next, LogPrinter printer) {
    boolean[] done = new boolean[1];
    long maxEntries = next.getLimit();
    long[] printed = new long[1];
    follow(
        stub -> done[0] ? Collections.<ReadLogResponse>emptyIterator() : stub.readLog(next.build()),
        response -> {
          printer.print(response.getEntry());
          resumeAfter(next, response.getEntry());
          done[0] = ++printed[0] == maxEntries;
        });
  }

  /** Advances the request past an entry, so that a reconnect resumes after it. */
  private static void resumeAfter(ReadLogRequest.Builder next, LogEntry entry) {
    JournalPosition place = entry.getPosition();
    next.setFrom(place.toBuilder().setPart(place.getPart() + 1));
    if (next.getLimit() > 1) {
      next.setLimit(next.getLimit() - 1);
    }
  }

  private static JournalPosition place(String text) {
    Matcher place = POSITION.matcher(text);
    if (!place.matches()) {
      throw CliException.usage("--from", text, "SEGMENT:ENTRY, for example 4:120");
    }
    return JournalPosition.newBuilder()
        .setSegment(Long.parseLong(place.group(1)))
        .setEntry(Long.parseLong(place.group(2)))
        .setPart(place.group(3) == null ? 0 : Integer.parseInt(place.group(3)))
        .build();
  }
}
