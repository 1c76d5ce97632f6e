package org.tallyring.aggregator.web.ingest;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The JSON objects in a request body: one object, an array or a sequence, optionally gzipped. A
 * binary-mode CloudEvent is converted to its JSON format.
 *
 * @param objects at least one
 * @param alone whether the body is a single object, which may also have a {@code request_id}
 */
record EventsBody(List<JsonNode> objects, boolean alone) {

  static final int MAX_EVENTS = 10_000;

  private static final int MAX_PING_BYTES = 32;
  private static final Pattern JSON_TYPE = Pattern.compile("(?i)[^;]*[/+]json\\s*(;.*)?");

  /**
   * Parses a request body that is already decompressed.
   *
   * @throws io.grpc.StatusRuntimeException INVALID_ARGUMENT if it is malformed
   */
  static EventsBody of(RestRequest request, byte[] bytes) {
    Json.charge(request.call(), bytes);
    boolean binaryMode = isBinaryCloudEvent(request);
    List<JsonNode> objects;
    try {
      objects = Json.readAll(bytes);
    } catch (IOException malformed) {
      if (binaryMode && !JSON_TYPE.matcher(request.header("content-type", "")).matches()) {
        return new EventsBody(
            List.of(BinaryCloudEvent.of(request.headers(), bytes, List.of())), true);
      }
      String where =
          malformed instanceof JsonProcessingException json && json.getLocation() != null
              ? " at line " + json.getLocation().getLineNr() + ", " + json.getOriginalMessage()
              : "";
      throw bad(ErrorReason.ERROR_REASON_BAD_PARAMETER, "body", "not JSON" + where);
    }
    if (binaryMode) {
      return new EventsBody(List.of(BinaryCloudEvent.of(request.headers(), bytes, objects)), true);
    }
    boolean alone = objects.size() == 1;
    if (alone && objects.get(0).isArray()) {
      List<JsonNode> elements = new ArrayList<>();
      objects.get(0).forEach(elements::add);
      objects = elements;
      alone = false;
    }
    if (objects.isEmpty() || objects.size() > MAX_EVENTS) {
      throw bad(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "events",
          objects.size() + " (expected: 1.." + MAX_EVENTS + ")");
    }
    return new EventsBody(objects, alone);
  }

  /** Whether it is the form with which WooCommerce tests a webhook. Other forms may be events. */
  static boolean isPing(byte[] bytes) {
    return bytes.length <= MAX_PING_BYTES && new String(bytes, US_ASCII).matches("webhook_id=\\d+");
  }

  static boolean isBinaryCloudEvent(RestRequest request) {
    return request.header("ce-specversion") != null;
  }

  static byte[] decompress(RestRequest request) {
    byte[] bytes = request.body();
    String encoding = request.header("content-encoding", "identity");
    switch (encoding.strip().toLowerCase(Locale.ROOT)) {
      case "identity" -> {
        return bytes;
      }
      case "gzip", "x-gzip" -> {
        try (GZIPInputStream gzip = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
          return request.call().memory().read(gzip);
        } catch (IOException corrupt) {
          throw bad(
              ErrorReason.ERROR_REASON_BAD_PARAMETER,
              "body",
              "invalid or truncated gzip data (expected: gzip, as in the content-encoding header)");
        }
      }
      default ->
          throw bad(
              ErrorReason.ERROR_REASON_BAD_PARAMETER,
              "content-encoding",
              encoding + " (expected: gzip or none)");
    }
  }

  private static RuntimeException bad(ErrorReason reason, String field, String problem) {
    String rule =
        problem.contains("expected")
            ? ""
            : " (expected: an event "
                + EventsDocument.FORM
                + ", an array of them, or one per line)";
    return Errors.invalid(reason, field, field + ": " + problem + rule);
  }
}
