package org.tallyring.aggregator.web.http;

import com.google.common.collect.ImmutableListMultimap;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** An HTTP response. It is immutable, so many requests can share one. */
public final class RestResponse {

  public static final String JSON = "application/json; charset=utf-8";

  private static final byte[] NO_BODY = {};

  /** Smaller bodies gain nothing. */
  private static final int MIN_COMPRESSED_BYTES = 1 << 10;

  private final int status;
  private final ImmutableListMultimap<String, String> headers;
  private final byte[] body;
  private final @Nullable Consumer<ResponseStream> stream;
  private volatile @Nullable RestResponse compressed;

  private RestResponse(
      int status,
      ImmutableListMultimap<String, String> headers,
      byte[] body,
      @Nullable Consumer<ResponseStream> stream) {
    this.status = status;
    this.headers = headers;
    this.body = body;
    this.stream = stream;
  }

  public static RestResponse of(int status, String contentType, byte[] body) {
    return new RestResponse(
        status, ImmutableListMultimap.of("content-type", contentType), body, null);
  }

  /** Returns a response that caches may store, but must revalidate by its entity tag. */
  public static RestResponse tagged(String tag, String contentType, byte[] body) {
    return new RestResponse(
        200,
        ImmutableListMultimap.of(
            "content-type", contentType, "etag", "W/\"" + tag + "\"", "cache-control", "no-cache"),
        body,
        null);
  }

  /** Returns a response whose body is written after its headers, unless the client has left. */
  public static RestResponse streamed(String contentType, Consumer<ResponseStream> body) {
    return new RestResponse(
        200, ImmutableListMultimap.of("content-type", contentType), NO_BODY, body);
  }

  static RestResponse empty(int status) {
    return new RestResponse(status, ImmutableListMultimap.of(), NO_BODY, null);
  }

  /** Adds a header. */
  public RestResponse with(String name, String value) {
    return new RestResponse(
        status,
        ImmutableListMultimap.<String, String>builder().putAll(headers).put(name, value).build(),
        body,
        stream);
  }

  RestResponse notModified() {
    return new RestResponse(304, headers, NO_BODY, null);
  }

  boolean isCompressible() {
    return body.length >= MIN_COMPRESSED_BYTES;
  }

  /** Compresses the body with gzip, once for all requests. */
  RestResponse compressed() {
    RestResponse known = compressed;
    if (known == null) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
        gzip.write(body);
      } catch (IOException impossible) {
        throw new UncheckedIOException(impossible);
      }
      known =
          new RestResponse(status, headers, bytes.toByteArray(), null)
              .with("content-encoding", "gzip");
      compressed = known;
    }
    return known;
  }

  public int status() {
    return status;
  }

  public ImmutableListMultimap<String, String> headers() {
    return headers;
  }

  /** The caller must not change it. */
  public byte[] body() {
    return body;
  }

  /** Null unless the body is streamed. */
  public @Nullable Consumer<ResponseStream> stream() {
    return stream;
  }
}
