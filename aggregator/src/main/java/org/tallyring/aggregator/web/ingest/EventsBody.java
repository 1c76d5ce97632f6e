package org.tallyring.aggregator.web.ingest;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpStatusException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.zip.GZIPInputStream;
import org.tallyring.access.overload.RequestMemory;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.RequestBody;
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

  private static final int PIECE_BYTES = 64 << 10;
  private static final int MAX_PING_BYTES = 32;

  /**
   * Parses a request body.
   *
   * @throws io.grpc.StatusRuntimeException INVALID_ARGUMENT if it is malformed
   */
  static EventsBody of(AggregatedHttpRequest request, RequestMemory memory) {
    return of(request, decompress(request, memory));
  }

  /** Parses a body that is already decompressed. */
  static EventsBody of(AggregatedHttpRequest request, byte[] bytes) {
    boolean binaryMode = isBinaryCloudEvent(request);
    List<JsonNode> objects;
    try {
      objects = Json.readAll(bytes);
    } catch (IOException malformed) {
      MediaType type = request.contentType();
      if (binaryMode && (type == null || !type.isJson())) {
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

  static boolean isBinaryCloudEvent(AggregatedHttpRequest request) {
    return request.headers().contains("ce-specversion");
  }

  /** Stops reading at the body size limit, because gzip data can expand 1,000-fold. */
  static byte[] decompress(AggregatedHttpRequest request, RequestMemory memory) {
    byte[] bytes = request.content().array();
    String encoding = request.headers().get(HttpHeaderNames.CONTENT_ENCODING, "identity");
    switch (encoding.strip().toLowerCase(Locale.ROOT)) {
      case "identity" -> {
        return bytes;
      }
      case "gzip", "x-gzip" -> {
        try (GZIPInputStream gzip = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
          ByteArrayOutputStream decompressed = new ByteArrayOutputStream();
          for (byte[] piece = gzip.readNBytes(PIECE_BYTES);
              piece.length > 0;
              piece = gzip.readNBytes(PIECE_BYTES)) {
            if (decompressed.size() + piece.length > RequestBody.MAX_BYTES) {
              throw HttpStatusException.of(HttpStatus.REQUEST_ENTITY_TOO_LARGE);
            }
            memory.add(piece.length);
            decompressed.writeBytes(piece);
          }
          return decompressed.toByteArray();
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
