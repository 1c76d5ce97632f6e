package org.tallyring.aggregator.web.ingest;

import static org.tallyring.rpc.call.Blocking.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableList;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestErrors;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.SetAttributesRequest;
import org.tallyring.proto.v1.SetAttributesResponse;
import org.tallyring.rpc.call.MethodPolicy;

/** Sets attributes of keys. */
public record AttributesResource(ShardCalls calls) {
  private static final List<String> FIELDS = List.of("key", "attributes", "version");
  private static final String FORM =
      "an update {\"key\":\"p1\",\"attributes\":{\"category\":\"home\"}}, an array of them, or one per line";

  public void addTo(Routes routes) {
    routes.add(
        "POST /v1/namespaces/{namespace}/attributes",
        CounterServiceGrpc.getSetAttributesMethod(),
        Routes.blocking(this::set));
  }

  private RestResponse set(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of("partial"));
    SetAttributesRequest.Builder request =
        SetAttributesRequest.newBuilder()
            .setNamespace(http.param("namespace"))
            .setPartial(parameters.flag("partial"))
            .setOutcomesByRow(true);
    Map<Integer, StatusRuntimeException> malformed = new HashMap<>();
    for (JsonNode object : objects(http)) {
      try {
        request.addUpdates(update(object));
      } catch (StatusRuntimeException invalid) {
        // The shard rejects an empty update, and so decides what becomes of the others.
        malformed.put(request.getUpdatesCount(), invalid);
        request.addUpdates(AttributeUpdate.getDefaultInstance());
      }
    }
    SetAttributesRequest built = request.build();
    if (built.getSerializedSize() > MethodPolicy.MAX_MESSAGE_BYTES) {
      throw Errors.of(
          Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
          "request: too large (expected: at most 4 MiB of keys and attributes; send fewer at once)");
    }
    CompletableFuture<SetAttributesResponse> sent =
        calls.toAny(
            CounterServiceGrpc.getSetAttributesMethod(),
            built,
            http.call().timeout(),
            ShardCalls.Retry.SAFE,
            calls.ownAddress());
    return response(await(http.call().whileOpen(sent)), built.getPartial(), malformed);
  }

  private static List<JsonNode> objects(RestRequest http) {
    byte[] bytes = EventsBody.decompress(http);
    Json.charge(http.call(), bytes);
    List<JsonNode> objects;
    try {
      objects = Json.readAll(bytes);
    } catch (IOException malformed) {
      throw Parameters.bad("body", "not JSON (expected: " + FORM + ")");
    }
    if (objects.size() == 1 && objects.getFirst().isArray()) {
      objects = ImmutableList.copyOf(objects.getFirst());
    }
    if (objects.isEmpty() || objects.size() > AttributeRules.MAX_UPDATES) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "updates",
          objects.size(),
          "1.." + AttributeRules.MAX_UPDATES);
    }
    return objects;
  }

  private static AttributeUpdate update(JsonNode object) {
    RequestBody body = RequestBody.of("update", object, FIELDS);
    JsonNode key = object.path("key");
    if (!(key.isTextual() || key.isIntegralNumber()) || !isUnicode(key.asText())) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_KEY,
          "key",
          key.isMissingNode() ? "none" : key,
          "a string or an integer");
    }
    if (!object.path("attributes").isObject()) {
      throw Parameters.bad("attributes", "not an object (expected: " + FORM + ")");
    }
    AttributeUpdate.Builder update =
        AttributeUpdate.newBuilder()
            .setKey(ByteString.copyFromUtf8(key.asText()))
            .setVersion(version(body));
    object
        .path("attributes")
        .properties()
        .forEach(
            each -> update.putAttributes(each.getKey(), value(each.getKey(), each.getValue())));
    return update.build();
  }

  /** A string of digits carries the versions that a JavaScript number cannot. */
  private static long version(RequestBody body) {
    JsonNode given = body.value("version");
    Long parsed = given != null && given.isTextual() ? Longs.tryParse(given.textValue()) : null;
    return parsed != null ? parsed : Objects.requireNonNullElse(body.number("version"), 0L);
  }

  private static AttributeValue value(String name, JsonNode json) {
    AttributeValue.Builder value = AttributeValue.newBuilder().setList(json.isArray());
    for (JsonNode element :
        json.isArray() ? json : json.isNull() ? List.<JsonNode>of() : List.of(json)) {
      // A decimal would not keep its spelling, by which filters compare it.
      if (!(element.isTextual() || element.isBoolean() || element.isIntegralNumber())
          || !isUnicode(element.asText())) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_ATTRIBUTE,
            name,
            json,
            "a string, an integer, a boolean, a list of those, or null");
      }
      value.addValues(element.asText());
    }
    return value.build();
  }

  /** Encoding would turn an unpaired surrogate into a question mark. */
  private static boolean isUnicode(String text) {
    return text.codePoints().noneMatch(point -> Character.getType(point) == Character.SURROGATE);
  }

  private static RestResponse response(
      SetAttributesResponse result,
      boolean partial,
      Map<Integer, StatusRuntimeException> malformed) {
    Consumer<ObjectNode> outcomes =
        document -> {
          document.put("applied", result.getApplied()).put("stale", result.getStaleRowsCount());
          if (partial || result.hasError()) {
            document.put("rejected", result.getFailuresCount());
            document.putArray("rows").addAll(rows(result, malformed));
          }
          if (result.hasError()) {
            document.put("left_out", result.getLeftOut());
          }
        };
    if (!result.hasError()) {
      ObjectNode document = Json.object();
      outcomes.accept(document);
      return Json.response(200, document);
    }
    RowFailure first = described(result.getFailures(0), malformed);
    return RestErrors.of(
        Errors.of(
            Errors.codeOfRejection(first.getReason()),
            first.getReason(),
            "updates[" + first.getRow() + "]: " + first.getMessage()),
        outcomes);
  }

  private static Collection<ObjectNode> rows(
      SetAttributesResponse result, Map<Integer, StatusRuntimeException> malformed) {
    SortedMap<Integer, ObjectNode> rows = new TreeMap<>();
    result
        .getStaleRowsList()
        .forEach(row -> rows.put(row, Json.object().put("index", row).put("outcome", "stale")));
    for (RowFailure received : result.getFailuresList()) {
      RowFailure failure = described(received, malformed);
      rows.put(
          failure.getRow(),
          Json.object()
              .put("index", failure.getRow())
              .put("outcome", "rejected")
              .put("reason", failure.getReason().name().replace("ERROR_REASON_", ""))
              .put("message", failure.getMessage()));
    }
    return rows.values();
  }

  private static RowFailure described(
      RowFailure failure, Map<Integer, StatusRuntimeException> malformed) {
    StatusRuntimeException cause = malformed.get(failure.getRow());
    return cause == null
        ? failure
        : AttributeRules.rejection(Errors.reasonOf(cause), Errors.toProto(cause).getMessage())
            .setRow(failure.getRow())
            .build();
  }
}
