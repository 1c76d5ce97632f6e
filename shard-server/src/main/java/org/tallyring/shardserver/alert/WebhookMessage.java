package org.tallyring.shardserver.alert;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.Event;

/**
 * An event as it is sent.
 *
 * @param id the same however often it is sent and whoever sends it
 * @param body a JSON document
 */
record WebhookMessage(String id, byte[] body) {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** The message about an event of a range of a cluster. */
  static WebhookMessage of(String cluster, Event event) {
    Map<String, Object> fields = EventText.fields(event);
    ObjectNode document = JSON.createObjectNode();
    document.put("type", String.valueOf(fields.remove("kind")));
    document.put("timestamp", EventText.time(event.getJournalTimeMillis()));
    document.set("data", JSON.valueToTree(fields));
    try {
      return new WebhookMessage(
          cluster + "-" + event.getRangeId() + "-" + event.getNumber(),
          JSON.writeValueAsBytes(document));
    } catch (JsonProcessingException impossible) {
      throw new IllegalStateException("a tree in memory could not be written", impossible);
    }
  }
}
