package org.tallyring.aggregator.web.http;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.util.HexFormat;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.KeyRules;

/** Extracts the percent-encoded key from the last segment of a path. */
public final class PathKey {

  private static final String PARAMETER = "key";
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private PathKey() {}

  /**
   * Decodes the key from the raw path, as bytes.
   *
   * @throws io.grpc.StatusRuntimeException BAD_KEY if the key is invalid
   */
  public static ByteString of(RestRequest request) {
    String path = request.target().path();
    String segment = path.substring(path.lastIndexOf('/') + 1);
    byte[] key = PercentDecoder.bytes(segment, false);
    if (key == null) {
      throw notEncoded(segment);
    }
    String violation = KeyRules.violation(key, 0, key.length);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_KEY, PARAMETER, violation);
    }
    return ByteString.copyFrom(key);
  }

  /**
   * Moves the {@code key} parameter to the end of the path, so that {@link #of} finds it and it is
   * not rejected as an unknown parameter.
   *
   * @throws io.grpc.StatusRuntimeException INVALID_ARGUMENT if there is no key, or more than one
   */
  public static RestRequest fromQuery(RestRequest request) {
    String key = null;
    StringJoiner others = new StringJoiner("&");
    for (String pair : Parameters.pairs(request.target().query())) {
      if (!isKey(pair)) {
        others.add(pair);
      } else if (key != null) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_PARAMETER, PARAMETER, "key: given more than once");
      } else {
        key = pair.contains("=") ? pair.substring(pair.indexOf('=') + 1) : "";
      }
    }
    return request.withTarget(request.target().path() + "/" + segment(key), others.toString());
  }

  /** Whether the request has a {@code key} parameter, even a malformed one. */
  public static boolean isInQuery(RestRequest request) {
    return Parameters.pairs(request.target().query()).stream().anyMatch(PathKey::isKey);
  }

  /** Whether the request has several {@code key} parameters. */
  public static boolean isRepeated(RestRequest request) {
    return Parameters.pairs(request.target().query()).stream().filter(PathKey::isKey).count() > 1;
  }

  private static boolean isKey(String pair) {
    return PARAMETER.equals(PercentDecoder.text(pair.split("=", 2)[0], true));
  }

  /** Converts a query value to a path segment, with every byte percent-encoded. */
  private static String segment(@Nullable String value) {
    if (value == null) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_KEY,
          PARAMETER,
          "key: none (expected: a key, as the last path segment or as the parameter key)");
    }
    byte[] key = PercentDecoder.bytes(value, true);
    if (key == null) {
      throw notEncoded(value);
    }
    return key.length == 0 ? "" : "%" + HEX.withDelimiter("%").formatHex(key);
  }

  private static StatusRuntimeException notEncoded(String text) {
    return Errors.invalid(
        ErrorReason.ERROR_REASON_BAD_KEY,
        PARAMETER,
        "key: " + text + " (expected: percent-encoded UTF-8)");
  }
}
