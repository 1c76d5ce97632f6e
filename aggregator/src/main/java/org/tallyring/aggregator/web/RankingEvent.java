package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpData;
import java.nio.charset.StandardCharsets;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.text.MetadataFields;
import org.tallyring.query.text.ResultDocument;

/**
 * An answer as events of a stream.
 *
 * @param id the same for the same ranking with the same label but for {@code as_of}, also from
 *     another aggregator: who connects again is not sent what it has
 * @param ranking the document that {@code top-k} answers with
 * @param label only how good it is, and as of when
 */
record RankingEvent(String id, HttpData ranking, HttpData label) {

  static RankingEvent of(QueryRequest request, QueryResponse result, Reply reply) {
    ObjectNode document = Json.of(ResultDocument.of(request, result));
    String id = Reply.tag(document);
    ObjectNode label = Json.of(MetadataFields.of(result.getLabel()));
    return new RankingEvent(
        id, event("ranking", id, reply.bytes(document)), event("label", id, reply.bytes(label)));
  }

  /** Why there is no answer. */
  static HttpData failure(Throwable failure) {
    return event("failure", "", Json.bytes(RestErrors.describe(failure)));
  }

  /** A document of Jackson's is one line, as an event's data must be. */
  private static HttpData event(String name, String id, byte[] document) {
    String head = "event: " + name + "\n" + (id.isEmpty() ? "" : "id: " + id + "\n") + "data: ";
    return HttpData.ofUtf8(head + new String(document, StandardCharsets.UTF_8) + "\n\n");
  }
}
