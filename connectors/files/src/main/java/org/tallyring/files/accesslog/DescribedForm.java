package org.tallyring.files.accesslog;

import java.util.Map;
import nl.basjes.parse.core.Parser;
import nl.basjes.parse.core.exceptions.DissectionFailure;
import nl.basjes.parse.core.exceptions.InvalidDissectorException;
import nl.basjes.parse.core.exceptions.MissingDissectorsException;
import nl.basjes.parse.httpdlog.HttpdLoglineParser;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;

/**
 * Parses a log by a format string from the server's configuration: Apache's {@code LogFormat} or
 * nginx's {@code log_format}.
 */
public final class DescribedForm implements LogForm {

  private static final String OPTION = "--log-format";

  /**
   * Maps the parser's field names to {@link LogField}. If a line has several names for a field, the
   * last one that the parser reports wins.
   */
  private static final Map<String, LogField> NAMES =
      Map.ofEntries(
          Map.entry("HTTP.METHOD:request.firstline.method", LogField.METHOD),
          Map.entry("HTTP.URI:request.firstline.uri", LogField.TARGET),
          Map.entry("HTTP.PATH:request.urlpath", LogField.PATH),
          Map.entry("STRING:connection.server.name.canonical", LogField.HOST),
          Map.entry("STRING:connection.server.name", LogField.HOST),
          Map.entry("HTTP.HEADER:request.header.host", LogField.HOST),
          Map.entry("IP:connection.client.host", LogField.ADDRESS),
          Map.entry("IP:connection.client.ip", LogField.ADDRESS),
          Map.entry("STRING:connection.client.user", LogField.USER),
          Map.entry("STRING:request.status.last", LogField.STATUS),
          Map.entry("STRING:request.status", LogField.STATUS),
          Map.entry("HTTP.URI:request.referer", LogField.REFERRER),
          Map.entry("HTTP.USERAGENT:request.user-agent", LogField.AGENT),
          Map.entry("TIME.EPOCH:request.receive.time.epoch", LogField.TIME));

  private final String format;
  private final Parser<Found> parser;
  private final Found found = new Found();

  /** Receives the parsed fields. The parser calls it by reflection. */
  public static final class Found {
    private @Nullable LogEntry entry;

    public void set(String name, String value) {
      LogField field = NAMES.get(name);
      if (entry != null && field != null && value != null) {
        entry.set(field, value);
      }
    }
  }

  /**
   * Compiles a format string.
   *
   * @throws ConnectorException if it is invalid or has no request field
   */
  public DescribedForm(String format) {
    this.format = format;
    try {
      parser = new HttpdLoglineParser<>(Found.class, format);
      parser.ignoreMissingDissectors();
      var setter = Found.class.getMethod("set", String.class, String.class);
      for (String name : NAMES.keySet()) {
        parser.addParseTarget(setter, name);
      }
      if (parser.getPossiblePaths().stream()
          .noneMatch(path -> path.startsWith("HTTP.URI:request.firstline.uri"))) {
        throw unusable();
      }
    } catch (RuntimeException | NoSuchMethodException e) {
      throw e instanceof ConnectorException known ? known : unusable();
    }
  }

  private ConnectorException unusable() {
    return ConnectorException.invalid(
        OPTION,
        format,
        "a log format from the server's configuration that contains %r or $request, or"
            + " a standard name such as combined");
  }

  @Override
  public String name() {
    return "access log in the format of " + OPTION;
  }

  @Override
  public @Nullable String read(String line, LogEntry entry) {
    found.entry = entry;
    try {
      parser.parse(found, line);
    } catch (DissectionFailure e) {
      return "line: does not match --log-format (expected: " + format + ")";
    } catch (InvalidDissectorException | MissingDissectorsException e) {
      throw new IllegalStateException(e);
    }
    return entry.get(LogField.TARGET) == null ? NO_REQUEST : null;
  }
}
