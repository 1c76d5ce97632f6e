package org.tallyring.cli.cluster;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.proto.v1.GetUsageResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "usage",
    description = {
      "Shows heap, disk and query time by namespace, and sizes by metric and kind.",
      "For the whole cluster, it adds memory budgets, free disk, rejections and the age of the last"
          + " backup. TSV has only the rows by kind."
    },
    footer = {"", "Examples:", "  tally usage --namespace shop --output json"})
public final class UsageCommand extends ReportCommand {

  private static final List<String> TABLES =
      List.of("namespaces", "kinds", "shards", "disks", "rejections");
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

  @Option(
      names = "--namespace",
      paramLabel = "NAME",
      description = "Show only this namespace. Default: all that you may read.")
  private @Nullable String namespace;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description =
          "The number of namespaces, those with the most heap or disk: 1 to 100. Default: 20.")
  private int limit = 20;

  @Override
  public void run() {
    GetUsageRequest.Builder request = GetUsageRequest.newBuilder().setLimit(limit);
    if (namespace != null) {
      request.addNamespaces(namespace);
    }
    GetUsageResponse usage = callAdmin(stub -> stub.getUsage(request.build()));

    switch (output.format()) {
      case TABLE -> printTables(usage, console.out());
      case TSV -> listing(usage, "kinds").print(OutputFormat.TSV, console.out());
      case JSON -> JsonLine.print(console.out(), json -> write(usage, json));
    }
    console.out().flush();

    if (usage.getNamespacesOmitted() > 0) {
      console.note(
          "smaller namespaces omitted: %s. Use --limit or --namespace"
              .formatted(usage.getNamespacesOmitted()));
    }
    usage.getMissingShardsList().forEach(id -> console.note(id + " did not report its usage"));
    if (usage.getRangesIncluded() < usage.getRangesTotal()) {
      console.note(
          "incomplete: the sizes cover %s of %s ranges"
              .formatted(usage.getRangesIncluded(), usage.getRangesTotal()));
    }
  }

  private void printTables(GetUsageResponse usage, PrintWriter out) {
    for (String table : TABLES) {
      if (usage.getRepeatedFieldCount(usage.getDescriptorForType().findFieldByName(table)) > 0) {
        listing(usage, table).print(OutputFormat.TABLE, out);
        out.println();
      }
    }
    if (usage.getShardsCount() > 0) {

      out.println(
          "last backup: "
              + (usage.hasBackupAgeSeconds() ? age(usage.getBackupAgeSeconds()) : "never"));
    }
  }

  private void write(GetUsageResponse usage, JsonGenerator json) throws IOException {
    for (String table : TABLES) {
      listing(usage, table).writeTo(json);
    }
    if (usage.hasBackupAgeSeconds()) {
      json.writeNumberField("backup_age_seconds", usage.getBackupAgeSeconds());
    }
    json.writeNumberField("namespaces_omitted", usage.getNamespacesOmitted());
    json.writeFieldName("missing_shards");
    String[] missing = usage.getMissingShardsList().toArray(String[]::new);
    json.writeArray(missing, 0, missing.length);
    json.writeNumberField("ranges_total", usage.getRangesTotal());
    json.writeNumberField("ranges_included", usage.getRangesIncluded());
  }

  /** Lists a repeated field, with a column for each field of its messages. */
  private Listing listing(GetUsageResponse usage, String table) {
    FieldDescriptor rows = usage.getDescriptorForType().findFieldByName(table);
    List<FieldDescriptor> columns = rows.getMessageType().getFields();
    Listing listing = new Listing(table, columns.stream().map(this::header).toArray(String[]::new));
    for (Object row : (List<?>) usage.getField(rows)) {
      listing.add(columns.stream().map(column -> cell((Message) row, column)).toArray());
    }
    return listing;
  }

  private boolean showsUnit(FieldDescriptor column) {
    return output.format() == OutputFormat.TABLE && column.getName().endsWith("_bytes");
  }

  private String header(FieldDescriptor column) {
    return showsUnit(column) ? column.getName().replace("_bytes", "") : column.getName();
  }

  private Object cell(Message row, FieldDescriptor column) {
    if (column.hasPresence() && !row.hasField(column)) {
      return Listing.UNKNOWN;
    }
    return showsUnit(column) ? size((long) row.getField(column)) : row.getField(column);
  }

  static String age(long seconds) {
    return "%sh %sm ago".formatted(seconds / 3_600, seconds / 60 % 60);
  }

  static String size(long bytes) {
    int unit = (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes | 1)) / 10;
    double scaled = Math.scalb((double) bytes, -10 * unit);
    return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", scaled, UNITS.get(unit));
  }
}
