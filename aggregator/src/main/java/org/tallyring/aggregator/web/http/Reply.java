package org.tallyring.aggregator.web.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Builds a JSON response with an ETag, or a 304 if the client already has the document. The ETag
 * ignores {@code as_of}. Counts are written as strings if the request asks for it.
 */
public final class Reply {

  private static final int TAG_BYTES = 12;

  private final String ifNoneMatch;
  private final boolean countsAsStrings;

  /** With {@code countsAsStrings}, counts are strings: JavaScript rounds numbers above 2^53. */
  public Reply(RequestHeaders request, boolean countsAsStrings) {
    this.ifNoneMatch = request.get(HttpHeaderNames.IF_NONE_MATCH, "");
    this.countsAsStrings = countsAsStrings;
  }

  public HttpResponse with(ObjectNode document) {
    return with(tag(document), HttpData.wrap(bytes(document)));
  }

  /** Responds with a document, given its {@link #tag} and its {@link #bytes}. */
  public HttpResponse with(String hash, HttpData json) {
    String tag = "W/\"" + hash + (countsAsStrings ? "t" : "") + "\"";
    boolean notModified =
        !ifNoneMatch.isEmpty()
            && Arrays.stream(ifNoneMatch.split(",")).map(String::strip).anyMatch(tag::equals);
    ResponseHeaders headers =
        ResponseHeaders.builder(notModified ? HttpStatus.NOT_MODIFIED : HttpStatus.OK)
            .contentType(MediaType.JSON_UTF_8)
            .set(HttpHeaderNames.ETAG, tag)
            // May be cached, but must be revalidated.
            .set(HttpHeaderNames.CACHE_CONTROL, "no-cache")
            .build();
    return notModified ? HttpResponse.of(headers) : HttpResponse.of(headers, json);
  }

  /** Serializes a document in the requested number format. */
  public byte[] bytes(ObjectNode document) {
    return countsAsStrings ? Json.bytesWithStringCounts(document) : Json.bytes(document);
  }

  public boolean countsAsStrings() {
    return countsAsStrings;
  }

  /** Hashes a document without its {@code as_of} fields. */
  public static String tag(ObjectNode document) {
    ObjectNode withoutTimes = Json.object().setAll(document);
    withoutTimes.remove("as_of");
    if (document.get("compared") instanceof ObjectNode compared) {
      withoutTimes.putObject("compared").<ObjectNode>setAll(compared).remove("as_of");
    }
    byte[] hash = Hashing.sha256().hashBytes(Json.bytes(withoutTimes)).asBytes();
    return HexFormat.of().formatHex(hash, 0, TAG_BYTES);
  }
}
