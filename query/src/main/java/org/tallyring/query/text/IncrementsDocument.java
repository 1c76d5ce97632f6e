package org.tallyring.query.text;

import com.google.common.base.Strings;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.CountedIncrement;
import org.tallyring.proto.v1.ListIncrementsRequest;
import org.tallyring.proto.v1.ListIncrementsResponse;
import org.tallyring.topology.name.EventIdRules;

/** A page of one key's increments as a JSON document, for REST and the CLI. */
public final class IncrementsDocument {

  private IncrementsDocument() {}

  public static Map<String, @Nullable Object> of(
      ListIncrementsRequest request, ListIncrementsResponse page) {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("namespace", request.getNamespace());
    document.put("id", request.getKey().toStringUtf8());
    document.put(
        "retained_from", page.hasRetainedFromMillis() ? time(page.getRetainedFromMillis()) : null);
    document.put("items", page.getIncrementsList().stream().map(IncrementsDocument::item).toList());
    document.put("next_page_token", Strings.emptyToNull(page.getNextPageToken()));
    document.put("note", reach(page));
    return document;
  }

  /** Says how far back the pages reach. */
  public static String reach(ListIncrementsResponse page) {
    return (page.hasRetainedFromMillis()
            ? "the journal has the increments that were accepted since "
                + time(page.getRetainedFromMillis())
                + "; earlier ones are older than journal.retention, a restore or storage format 6"
            : "the journal is retained from its start")
        + (page.hasEventTimesFromMillis()
            ? ". Event times before "
                + time(page.getEventTimesFromMillis())
                + " are omitted because of the key TTL"
            : "");
  }

  /** The fields of an increment, without those that are absent. */
  public static Map<String, Object> item(CountedIncrement increment) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("event_time", time(increment.getEventTimeMillis()));
    fields.put("accepted_at", time(increment.getAcceptedAtMillis()));
    fields.put("metric", increment.getMetric());
    fields.put("kind", increment.getKind());
    fields.put("amount", Decimals.of(increment.getAmount(), increment.getScale()));
    fields.put("repeats", increment.getRepeats());
    if (increment.getSampleWeight() != 1) {
      fields.put("sample_weight", increment.getSampleWeight());
    }
    if (increment.getLabelsCount() > 0) {
      fields.put("labels", new TreeMap<>(increment.getLabelsMap()));
    }
    if (!increment.getUser().isEmpty()) {
      fields.put("user", increment.getUser().toStringUtf8());
    }
    if (!increment.getEventId().isEmpty()) {
      fields.put("event_id", EventIdRules.format(increment.getEventId().toByteArray()));
    }
    return fields;
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
