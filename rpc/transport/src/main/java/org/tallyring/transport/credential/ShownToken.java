package org.tallyring.transport.credential;

import io.grpc.CallCredentials;
import io.grpc.Metadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bearer token that is sent with each call, either fixed or reloaded from a file. Thread-safe.
 */
public final class ShownToken extends CallCredentials {

  /** The header that carries {@code Bearer TOKEN}. */
  public static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final @Nullable Path file;
  private volatile String text;

  private ShownToken(@Nullable Path file, String text) {
    this.file = file;
    this.text = text;
  }

  /**
   * Creates a fixed token.
   *
   * @throws IllegalArgumentException unless it is non-empty printable ASCII without spaces
   */
  public static ShownToken of(String token) {
    return new ShownToken(null, checked("given", token));
  }

  /**
   * Reads a token from a file.
   *
   * @throws IllegalArgumentException if the file is unreadable or has no valid token
   */
  public static ShownToken in(Path file) {
    return new ShownToken(file, read(file));
  }

  /** Reloads the file, if any. On failure, logs a warning and keeps the previous token. */
  public void reload() {
    if (file == null) {
      return;
    }
    try {
      text = read(file);
    } catch (IllegalArgumentException e) {
      log().warn("{}; the previous token stays in use", e.getMessage());
    }
  }

  private static String read(Path file) {
    try {
      return checked("in " + file, Files.readString(file).strip());
    } catch (IOException e) {
      throw new IllegalArgumentException("token: in " + file + " (expected: a readable file)", e);
    }
  }

  /** Validates a token. The error message never contains it. */
  private static String checked(String origin, String token) {
    if (token.isEmpty() || !token.chars().allMatch(c -> c > ' ' && c < 0x7F)) {
      throw new IllegalArgumentException(
          "token: " + origin + " (expected: printable ASCII characters without spaces)");
    }
    return token;
  }

  /** Returns the current token. */
  public String text() {
    return text;
  }

  @Override
  public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
    Metadata headers = new Metadata();
    headers.put(AUTHORIZATION, "Bearer " + text);
    applier.apply(headers);
  }

  /** Looked up lazily, because initializing logging takes longer than a query. */
  private static Logger log() {
    return LoggerFactory.getLogger(ShownToken.class);
  }
}
