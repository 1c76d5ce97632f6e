package org.tallyring.shardserver.engine;

import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.NextAlert;
import org.tallyring.shardserver.engine.state.HeldNamespace;
import org.tallyring.shardserver.engine.state.RangeNamespaces;

/** Adds the scale of their metric to events that have amounts, when they are read. */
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
        int scale = Namespaces.scale(definition, event.getMetric());
        return scale == 0 ? event : event.toBuilder().setScale(scale).build();
      }
    }
    return event;
  }
}
