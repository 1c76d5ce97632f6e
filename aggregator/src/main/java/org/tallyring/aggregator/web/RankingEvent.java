package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.aggregator.web.http.RestErrors;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.text.MetadataFields;

/**
 * A query result encoded as server-sent events.
 *
 * @param id identifies the ranking and its metadata except {@code as_of}. It is the same on every
 *     aggregator, so a reconnecting client is not sent a ranking it already has
 * @param ranking the event with the {@code top-k} response document
 * @param label the event with only the response metadata
 */
record RankingEvent(String id, ByteString ranking, ByteString label) {

  static RankingEvent of(String id, byte[] document, QueryResponse result, Reply reply) {
    ObjectNode label = Json.of(MetadataFields.of(result.getLabel()));
    return new RankingEvent(
        id, event("ranking", id, document), event("label", id, reply.bytes(label)));
  }

  /** Encodes an error as a {@code failure} event. */
  static ByteString failure(Throwable failure) {
    return event("failure", "", Json.bytes(RestErrors.describe(failure)));
  }

  /** Jackson writes a document on one line, as the {@code data} field requires. */
  private static ByteString event(String name, String id, byte[] document) {
    String head = "event: " + name + "\n" + (id.isEmpty() ? "" : "id: " + id + "\n") + "data: ";
    return ByteString.copyFromUtf8(head + new String(document, StandardCharsets.UTF_8) + "\n\n");
  }
}
