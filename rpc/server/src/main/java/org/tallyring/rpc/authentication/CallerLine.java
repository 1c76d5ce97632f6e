package org.tallyring.rpc.authentication;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.Grant;

/**
 * One line of the callers file: name, grants, credential and optional expiry date.
 *
 * <pre>
 * checkout  write:shop,read:shop  sha256:5e88…  2027-01-31
 * billing   read:*                certificate:billing.example
 * </pre>
 *
 * @param credential a token's hash or a name in a certificate, prefixed with its type
 * @param end the first day, in UTC, on which the credential is rejected; null if it never expires
 */
public record CallerLine(
    String name, List<Grant> grants, String credential, @Nullable LocalDate end) {

  private static final String HASH = "sha256:";
  private static final String CERTIFICATE = "certificate:";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}");
  private static final Pattern WHITESPACE = Pattern.compile("\\s+");
  private static final Pattern HASH_VALUE = Pattern.compile("[0-9a-f]{64}");

  private static final String NAME_RULE = "1-64 letters, digits and . _ @ -";

  /**
   * Validates the name, so that the line can be parsed again.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public CallerLine {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException("name: " + name + " (expected: " + NAME_RULE + ")");
    }
    grants = List.copyOf(grants);
  }

  /** Creates the line for a token. Only the token's hash is stored. */
  public static CallerLine ofToken(
      String name, List<Grant> grants, String token, @Nullable LocalDate end) {
    return new CallerLine(name, grants, hashOf(token), end);
  }

  /**
   * Parses a line.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  static CallerLine parse(String line) {
    String[] fields = WHITESPACE.split(line.strip(), -1);
    if (fields.length < 3 || fields.length > 4) {
      throw new IllegalArgumentException(
          "fields: "
              + fields.length
              + " (expected: name, roles, credential and an optional expiry date)");
    }
    String credential = fields[2];
    boolean isHash =
        credential.startsWith(HASH)
            && HASH_VALUE.matcher(credential.substring(HASH.length())).matches();
    if (!isHash
        && !(credential.startsWith(CERTIFICATE) && credential.length() > CERTIFICATE.length())) {
      throw new IllegalArgumentException(
          "credential: "
              + credential
              + " (expected: sha256: and 64 hexadecimal digits, or certificate:NAME)");
    }
    return new CallerLine(
        fields[0],
        Grant.parse("roles", fields[1]),
        credential,
        fields.length == 4 ? parseDate(fields[3]) : null);
  }

  private static LocalDate parseDate(String text) {
    try {
      return LocalDate.parse(text);
    } catch (DateTimeParseException e) {
      throw new IllegalArgumentException(
          "end: " + text + " (expected: a date such as 2027-01-31)", e);
    }
  }

  /** Returns the stored form of a token. Tokens are long and random, so the hash needs no salt. */
  static String hashOf(String token) {
    return HASH + Hashing.sha256().hashString(token, StandardCharsets.UTF_8);
  }

  /** Returns the stored form of a name in a certificate. */
  static String ofCertificate(String name) {
    return CERTIFICATE + name;
  }

  Caller caller() {
    return new Caller(
        name, grants, end == null ? Instant.MAX : end.atStartOfDay(ZoneOffset.UTC).toInstant());
  }

  /** Formats the line for the file. */
  String text() {
    return name + "  " + Grant.text(grants) + "  " + credential + (end == null ? "" : "  " + end);
  }
}
