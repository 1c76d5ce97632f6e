package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Suppliers;
import java.util.function.Supplier;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.text.ResultDocument;

/**
 * Renders query results as JSON. Readers and watchers of a query share the document until its
 * result changes. Thread-safe.
 */
final class RenderedResults {
  private static final int MAX_KEY_BYTES = 1 << 20;
  private static final int KEY_OVERHEAD_BYTES = 1 << 10;

  private record Key(QueryRequest request, boolean countsAsStrings) {}

  /** A result as a response, and as the events of a stream. */
  record Rendered(QueryResponse result, RestResponse response, Supplier<RankingEvent> event) {}

  /** Most documents are outdated within 250 ms, so none needs to survive a garbage collection. */
  private final Cache<Key, Rendered> latest =
      Caffeine.newBuilder()
          .weakValues()
          .maximumWeight(MAX_KEY_BYTES)
          .<Key, Rendered>weigher(
              (key, value) -> KEY_OVERHEAD_BYTES + key.request().getSerializedSize())
          .executor(Runnable::run)
          .build();

  RestResponse response(QueryRequest request, QueryResponse result, Reply reply) {
    // These results are computed for each request, and would only evict the others.
    boolean unique =
        request.getKeysCount() > 0
            || RequestChecks.hasRanks(request)
            || RequestChecks.isPaged(request);
    return (unique ? render(request, result, reply) : shared(request, result, reply)).response();
  }

  /** The comparison is cheap for an open window, whose results share their rows. */
  @SuppressWarnings("ReferenceEquality") // The next result shares the newer of two equal trees.
  Rendered shared(QueryRequest request, QueryResponse result, Reply reply) {
    Key key = new Key(request, reply.countsAsStrings());
    Rendered rendered = latest.getIfPresent(key);
    if (rendered == null || !rendered.result().equals(result)) {
      rendered = render(request, result, reply);
      latest.put(key, rendered);
    } else if (rendered.result().getTotal() != result.getTotal()) {
      latest.put(key, new Rendered(result, rendered.response(), rendered.event()));
    }
    return rendered;
  }

  private static Rendered render(QueryRequest request, QueryResponse result, Reply reply) {
    ObjectNode document = Json.of(ResultDocument.of(request, result));
    String tag = Reply.tag(document);
    byte[] json = reply.bytes(document);
    return new Rendered(
        result,
        reply.with(tag, json),
        Suppliers.memoize(() -> RankingEvent.of(tag, json, result, reply)));
  }
}
