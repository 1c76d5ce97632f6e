package org.tallyring.shardserver.engine;

import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.NextAlert;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.range.RangeNamespaces;

/**
 * Adds the scale of their metric and the UTC offset to events that have amounts, when they are
 * read.
 */
final class EventScales {

  private EventScales() {}

  static EventPage add(EventPage page, RangeNamespaces namespaces) {
    return new EventPage(
        page.events().stream().map(event -> add(event, namespaces)).toList(),
        page.missed(),
        page.missedHits(),
        page.number(),
        page.hit(),
        page.more());
  }

  static NextAlert add(NextAlert next, RangeNamespaces namespaces) {
    Event event = next.event();
    return event == null
        ? next
        : new NextAlert(add(event, namespaces), next.progress(), next.lost(), next.backlog());
  }

  private static Event add(Event event, RangeNamespaces namespaces) {
    if (event.hasHitRecorded() || event.hasThresholdExceeded()) {
      HeldNamespace namespace = namespaces.named(event.getNamespace());
      NamespaceDefinition definition = namespace == null ? null : namespace.definition();
      if (definition != null) {
        Event.Builder added =
            event.toBuilder().setScale(Namespaces.scale(definition, event.getMetric()));
        if (event.hasThresholdExceeded()) {
          long offsetMillis =
              Namespaces.calendar(definition)
                  .offsetMillis(event.getThresholdExceeded().getStartMillis());
          added.getThresholdExceededBuilder().setUtcOffsetSeconds((int) (offsetMillis / 1_000));
        }
        return added.build();
      }
    }
    return event;
  }
}
