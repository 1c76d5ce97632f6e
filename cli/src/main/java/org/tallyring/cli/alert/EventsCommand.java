package org.tallyring.cli.alert;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.audit.IncrementListing;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "events",
    description = {
      "Streams events until Ctrl-C: sealed and corrected windows, exceeded thresholds,"
          + " changed definitions, pruned or swapped metrics, and sampled increments.",
      "If the connection is lost, it reconnects and resumes from its last position.",
      "On exit, it prints the token for --resume on standard error."
    },
    footer = {
      "",
      "Examples:",
      "  tally events --namespace billing --key acme",
      "  tally events --kinds threshold_exceeded,window_corrected --namespace shop"
    })
public final class EventsCommand extends ReportCommand {

  @Mixin private IncrementListing increments = new IncrementListing();

  @Option(
      names = "--namespace",
      paramLabel = "NAME",
      description = "Show only the events of this namespace. Default: all, or default with --key.")
  private @Nullable String namespace;

  @Option(
      names = "--kinds",
      paramLabel = "A,B",
      split = ",",
      description =
          "Show only these kinds: hit_recorded, pruned, strategy_swapped,"
              + " strategy_reset, window_sealed, window_corrected, threshold_exceeded, threshold_recovered,"
              + " threshold_new_level, metrics_updated, snapshot_restored, snapshot_taken. Default: all.")
  private List<String> kinds = new ArrayList<>();

  @Option(
      names = "--resume",
      paramLabel = "TOKEN",
      defaultValue = "",
      description =
          "Resume from the token that an earlier run printed. Default: start with new events.")
  private String resume = "";

  @Option(
      names = "--kept",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Start with the newest N retained events of each range, at most 1000. Default: 0.")
  private int kept;

  @Option(
      names = "--sample",
      paramLabel = "RATE",
      defaultValue = "0",
      description = "The fraction of increments to show, 0 to 1. Default: ${DEFAULT-VALUE}.")
  private double sample;

  private volatile String token = "";
  private boolean tokenPrinted;

  @Override
  public void run() {
    if (increments.isRequested()) {
      if (!kinds.isEmpty() || !resume.isEmpty() || kept != 0 || sample != 0) {
        throw CliException.usage("--key cannot be used with --kinds, --resume, --kept or --sample");
      }
      increments.print(
          this,
          namespace == null ? Namespaces.DEFAULT : NameArguments.checked("--namespace", namespace));
      return;
    }
    WatchEventsRequest.Builder request =
        WatchEventsRequest.newBuilder()
            .setNamespace(namespace == null ? "" : NameArguments.checked("--namespace", namespace))
            .addAllKinds(checkedKinds())
            .setHitSampleRate(sample)
            .setKept(kept);
    token = resume;
    Thread shutdownHook = new Thread(this::printToken, "print-token");
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    EventPrinter printer = new EventPrinter(console, output.format());
    try {
      connection()
          .follow(
              () -> connection().adminStub().watchEvents(request.setResumeToken(token).build()),
              response -> show(printer, response),
              failure ->
                  console.note("lost the connection to " + server.address() + "; reconnecting"));
    } finally {
      printToken();
    }
  }

  private void show(EventPrinter printer, WatchEventsResponse response) {
    response.getGapsList().forEach(printer::print);
    response.getEventsList().forEach(printer::print);
    if (!response.getResumeToken().isEmpty()) {
      token = response.getResumeToken();
    }
  }

  private Set<EventKind> checkedKinds() {
    // Negated, so that NaN is rejected too.
    if (!(sample >= 0 && sample <= 1)) {
      throw CliException.usage("--sample", sample, "0 to 1");
    }
    Set<EventKind> checked = EnumSet.noneOf(EventKind.class);
    for (String kind : kinds) {
      checked.add(
          EventText.kind(kind)
              .orElseThrow(() ->
                  CliException.usage("--kinds", kind, "event kinds from `tally events --help`")));
    }
    boolean hits = checked.contains(EventKind.EVENT_KIND_HIT_RECORDED);
    if (!kinds.isEmpty() && hits != sample > 0) {
      throw CliException.usage(
          "--sample", sample, "above 0 with --kinds hit_recorded, 0 with other kinds");
    }
    return checked;
  }

  /** Prints the resume token at most once: when the stream ends, or from the shutdown hook. */
  private synchronized void printToken() {
    if (!tokenPrinted && !token.isEmpty()) {
      tokenPrinted = true;
      console.out().flush();
      console.note("to resume: tally events --resume " + token);
    }
  }
}
