package org.tallyring.cli.audit;

import com.google.common.base.Joiner;
import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.NameArguments;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.v1.CountedIncrement;
import org.tallyring.proto.v1.ListIncrementsRequest;
import org.tallyring.proto.v1.ListIncrementsResponse;
import org.tallyring.query.text.IncrementsDocument;
import picocli.CommandLine.Option;

/** The options and the output of {@code tally events --key}. */
public final class IncrementListing {

  private static final List<String> COLUMNS =
      List.of(
          "event_time",
          "accepted_at",
          "metric",
          "kind",
          "amount",
          "repeats",
          "labels",
          "user",
          "event_id");

  @Option(
      names = "--key",
      paramLabel = "KEY",
      description =
          "Instead, list the counted increments of this key, latest first, as far as the journal is retained.")
  private @Nullable String key;

  @Option(
      names = "--metric",
      paramLabel = "NAME",
      description = "With --key: list only this metric.")
  private String metric = "";

  @Option(
      names = "--page-size",
      paramLabel = "N",
      description = "With --key: the most rows, 1 to 1000. Default: 100.")
  private @Nullable Integer pageSize;

  @Option(
      names = "--page-token",
      paramLabel = "TOKEN",
      description = "With --key: continue after the page that printed this token.")
  private String pageToken = "";

  public boolean isRequested() {
    if (key == null && (pageSize != null || !(metric + pageToken).isEmpty())) {
      throw CliException.usage("--metric, --page-size and --page-token need --key");
    }
    return key != null;
  }

  /** Prints the next page that has rows. */
  public void print(ReportCommand command, String namespace) {
    Console console = command.console;
    ListIncrementsRequest.Builder request =
        ListIncrementsRequest.newBuilder()
            .setNamespace(namespace)
            .setKey(ByteString.copyFrom(NameArguments.key(Objects.requireNonNull(key))))
            .setMetric(metric)
            .setPageToken(pageToken);
    if (pageSize != null) {
      request.setPageSize(pageSize);
    }
    ListIncrementsResponse page;
    do {
      page = command.callAdmin(admin -> admin.listIncrements(request.build()));
      request.setPageToken(page.getNextPageToken());
    } while (page.getIncrementsCount() == 0 && !page.getNextPageToken().isEmpty());
    if (command.output.format() == OutputFormat.JSON) {
      JsonLine.print(console.out(), IncrementsDocument.of(request.build(), page));
      return;
    }
    Listing listing = new Listing("items", COLUMNS.toArray(String[]::new));
    for (CountedIncrement increment : page.getIncrementsList()) {
      Map<String, Object> fields = IncrementsDocument.item(increment);
      fields.put(
          "labels",
          Joiner.on(",").withKeyValueSeparator("=").join(new TreeMap<>(increment.getLabelsMap())));
      listing.add(COLUMNS.stream().map(column -> fields.getOrDefault(column, "")).toArray());
    }
    command.print(listing);
    console.note(IncrementsDocument.reach(page));
    if (!page.getNextPageToken().isEmpty()) {
      console.note("for earlier increments, add --page-token " + page.getNextPageToken());
    }
  }
}
