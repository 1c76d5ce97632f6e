package org.tallyring.cli.namespace;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationText;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.RetentionText;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import picocli.CommandLine.Option;

/** The durations of a namespace, which {@code create} and {@code set} share. */
final class DurationOptions {

  @Option(
      names = "--lateness",
      paramLabel = "SPAN",
      description =
          "The time that a window waits for late increments after its end, at most 24h."
              + " Initially 60s.")
  private @Nullable String lateness;

  @Option(
      names = "--retention",
      paramLabel = "LEVEL=SPAN",
      split = ",",
      description =
          "The retention of minute, hour and day buckets, measured from the newest event"
              + " time. Initially minute=26h,hour=40d,day=400d.")
  private List<String> retention = new ArrayList<>();

  @Option(
      names = "--event-id-horizon",
      paramLabel = "SPAN",
      description = "The deduplication window for event ids, 1m to 30d. Initially 24h.")
  private @Nullable String eventIdHorizon;

  @Option(
      names = "--key-ttl",
      paramLabel = "SPAN",
      description =
          "Delete keys without an increment for this long: at least 1d, or none."
              + " Initially none.")
  private @Nullable String keyTtl;

  /** Returns an update that sets only the given durations. */
  UpdateNamespaceRequest.Builder update() {
    UpdateNamespaceRequest.Builder update = UpdateNamespaceRequest.newBuilder();
    if (lateness != null) {
      update.setLatenessMillis(DurationText.parse("--lateness", lateness).toMillis());
    }
    if (!retention.isEmpty()) {
      try {
        update.setRetention(RetentionText.parse(retention));
      } catch (IllegalArgumentException bad) {
        throw CliException.usage("--retention: " + bad.getMessage());
      }
    }
    if (eventIdHorizon != null) {
      update.setEventIdHorizonMillis(
          DurationText.parse("--event-id-horizon", eventIdHorizon).toMillis());
    }
    if (keyTtl != null) {
      update.setKeyTtlMillis(
          keyTtl.equals("none") ? 0 : DurationText.parse("--key-ttl", keyTtl).toMillis());
    }
    return update;
  }

  /** Describes the data that a change of durations deletes; null if it deletes nothing. */
  static @Nullable String loss(NamespaceDefinition before, NamespaceDefinition after) {
    List<String> lost = new ArrayList<>();
    if (Namespaces.minuteRetentionMillis(after) < Namespaces.minuteRetentionMillis(before)) {
      lost.add("older minutes");
    }
    if (Namespaces.hourRetentionMillis(after) < Namespaces.hourRetentionMillis(before)) {
      lost.add("older hours");
    }
    if (Namespaces.dayRetentionMillis(after) < Namespaces.dayRetentionMillis(before)) {
      lost.add("older days");
    }
    if (Namespaces.eventIdHorizonMillis(after) < Namespaces.eventIdHorizonMillis(before)) {
      lost.add("older event ids");
    }
    if (after.hasKeyTtlMillis()
        && (!before.hasKeyTtlMillis() || after.getKeyTtlMillis() < before.getKeyTtlMillis())) {
      lost.add("idle keys with all their counts");
    }
    return lost.isEmpty()
        ? null
        : "The change deletes from " + before.getName() + ": " + String.join(", ", lost) + ".";
  }
}
