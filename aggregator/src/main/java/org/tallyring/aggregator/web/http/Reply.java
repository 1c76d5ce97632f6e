package org.tallyring.aggregator.web.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import java.util.HexFormat;

/**
 * Builds a JSON response with an ETag, which ignores {@code as_of}.
 *
 * @param countsAsStrings whether counts are strings: JavaScript rounds numbers above 2^53
 */
public record Reply(boolean countsAsStrings) {

  private static final int TAG_BYTES = 12;

  public RestResponse with(ObjectNode document) {
    return with(tag(document), bytes(document));
  }

  /** Responds with a document, given its {@link #tag} and its {@link #bytes}. */
  public RestResponse with(String hash, byte[] json) {
    return RestResponse.tagged(countsAsStrings ? hash + "t" : hash, RestResponse.JSON, json);
  }

  /** Serializes a document in the requested number format. */
  public byte[] bytes(ObjectNode document) {
    return countsAsStrings ? Json.bytesWithStringCounts(document) : Json.bytes(document);
  }

  /** Hashes a document without its {@code as_of} fields. */
  public static String tag(ObjectNode document) {
    ObjectNode withoutTimes = Json.object().setAll(document);
    withoutTimes.remove("as_of");
    if (document.get("compared") instanceof ObjectNode compared) {
      withoutTimes.putObject("compared").<ObjectNode>setAll(compared).remove("as_of");
    }
    return tag(Json.bytes(withoutTimes));
  }

  public static String tag(byte[] content) {
    return HexFormat.of().formatHex(Hashing.sha256().hashBytes(content).asBytes(), 0, TAG_BYTES);
  }
}
