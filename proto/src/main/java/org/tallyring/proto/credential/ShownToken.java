package org.tallyring.proto.credential;

import io.grpc.CallCredentials;
import io.grpc.Metadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A token that is shown with each call. One out of a file follows the file. Thread-safe. */
public final class ShownToken extends CallCredentials {

  /** Where it is shown, {@code Bearer} and the token. */
  public static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final @Nullable Path file;
  private volatile String text;

  private ShownToken(@Nullable Path file, String text) {
    this.file = file;
    this.text = text;
  }

  /**
   * A token that stays as it is.
   *
   * @throws IllegalArgumentException if it is none
   */
  public static ShownToken of(String token) {
    return new ShownToken(null, checked("given", token));
  }

  /**
   * The token in a file.
   *
   * @throws IllegalArgumentException if the file cannot be read, or has none in it
   */
  public static ShownToken in(Path file) {
    return new ShownToken(file, read(file));
  }

  /** Takes the token that is in the file now. */
  public void readAgain() {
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

  /** The token itself is never in a message. */
  private static String checked(String where, String token) {
    if (token.isEmpty() || !token.chars().allMatch(c -> c > ' ' && c < 0x7F)) {
      throw new IllegalArgumentException(
          "token: " + where + " (expected: printable ASCII characters without spaces)");
    }
    return token;
  }

  /** What is shown now. */
  public String text() {
    return text;
  }

  @Override
  public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
    Metadata headers = new Metadata();
    headers.put(AUTHORIZATION, "Bearer " + text);
    applier.apply(headers);
  }

  /** Asked for when there is something to say: setting logging up takes longer than a question. */
  private static Logger log() {
    return LoggerFactory.getLogger(ShownToken.class);
  }
}
