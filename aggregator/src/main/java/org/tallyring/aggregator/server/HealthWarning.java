package org.tallyring.aggregator.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Adds the process's warnings to the {@code /healthz} response, as {@code warning}. The HTTP status
 * is unchanged, because a restart would not fix them.
 */
final class HealthWarning implements DecoratingHttpServiceFunction {

  private static final JsonMapper MAPPER = new JsonMapper();

  private final Supplier<Optional<String>> warning;

  /** Whether the warning also turns {@code serving} into {@code degraded}. */
  private final BooleanSupplier degrades;

  HealthWarning(Supplier<Optional<String>> warning, BooleanSupplier degrades) {
    this.degrades = degrades;
    this.warning = warning;
  }

  @Override
  public HttpResponse serve(HttpService health, ServiceRequestContext context, HttpRequest request)
      throws Exception {
    HttpResponse response = health.serve(context, request);
    Optional<String> text = warning.get();
    return text.isEmpty()
        ? response
        : HttpResponse.of(
            response.aggregate().thenApply(original -> withWarning(original, text.get())));
  }

  private HttpResponse withWarning(AggregatedHttpResponse original, String text) {
    try {
      JsonNode document = MAPPER.readTree(original.content().array());
      if (!(document instanceof ObjectNode fields)) {
        return original.toHttpResponse();
      }
      if (degrades.getAsBoolean() && fields.path("status").asText().equals("serving")) {
        fields.put("status", "degraded");
      }
      return HttpResponse.of(
          original.status(),
          original.contentType(),
          HttpData.wrap(MAPPER.writeValueAsBytes(fields.put("warning", text))));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
