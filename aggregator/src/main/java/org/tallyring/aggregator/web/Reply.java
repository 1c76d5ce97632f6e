package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * How an answer is sent to who asked: with counts as texts where that was wanted, and not at all to
 * somebody who has it. It is known by a tag that is the same as long as nothing but {@code as_of}
 * has changed.
 */
final class Reply {

  private static final int TAG_BYTES = 12;

  private final String knownTags;
  private final boolean countsAsTexts;

  /**
   * Replies to one request.
   *
   * @param countsAsTexts for JavaScript, which rounds numbers over 2^53
   */
  Reply(RequestHeaders request, boolean countsAsTexts) {
    this.knownTags = request.get(HttpHeaderNames.IF_NONE_MATCH, "");
    this.countsAsTexts = countsAsTexts;
  }

  /** The response with a document. */
  HttpResponse with(ObjectNode document) {
    String tag = "W/\"" + tag(document) + (countsAsTexts ? "t" : "") + "\"";
    boolean isKnown = Arrays.stream(knownTags.split(",")).map(String::strip).anyMatch(tag::equals);
    ResponseHeaders headers =
        ResponseHeaders.builder(isKnown ? HttpStatus.NOT_MODIFIED : HttpStatus.OK)
            .contentType(MediaType.JSON_UTF_8)
            .set(HttpHeaderNames.ETAG, tag)
            // May be kept, but only to be asked about.
            .set(HttpHeaderNames.CACHE_CONTROL, "no-cache")
            .build();
    return isKnown
        ? HttpResponse.of(headers)
        : HttpResponse.of(headers, HttpData.wrap(bytes(document)));
  }

  /** A document as this request wants it. */
  byte[] bytes(ObjectNode document) {
    return countsAsTexts ? Json.bytesWithTexts(document) : Json.bytes(document);
  }

  /** Whether counts are to be texts. */
  boolean countsAsTexts() {
    return countsAsTexts;
  }

  /** A hash of all of a document but the moment that it is of. */
  static String tag(ObjectNode document) {
    ObjectNode timeless = Json.object().setAll(document);
    timeless.remove("as_of");
    if (document.get("compared") instanceof ObjectNode compared) {
      timeless.putObject("compared").<ObjectNode>setAll(compared).remove("as_of");
    }
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(Json.bytes(timeless));
      return HexFormat.of().formatHex(hash, 0, TAG_BYTES);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every Java has SHA-256", impossible);
    }
  }
}
