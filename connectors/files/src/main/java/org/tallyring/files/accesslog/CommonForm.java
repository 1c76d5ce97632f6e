package org.tallyring.files.accesslog;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the common and combined log formats of Apache and nginx: {@code host ident user [time]
 * "METHOD target HTTP/x" status bytes "referrer" "agent"}, optionally preceded by the virtual host.
 * Targets keep Apache's escapes.
 */
public final class CommonForm implements LogForm {

  private static final String RULE =
      " (expected: host ident user [time] \"METHOD target HTTP/x\" ...)";

  /**
   * The placeholder for a missing value. As the request, it marks a connection that closed without
   * one.
   */
  private static final String PLACEHOLDER = "-";

  /** The number of fields before the time, without a virtual host. */
  private static final int WORDS_BEFORE_TIME = 3;

  private static final Pattern DOMAIN = Pattern.compile("[\\w.-]+\\.[A-Za-z][\\w-]+(:\\d+)?");
  private static final Pattern ADDRESS =
      Pattern.compile("[0-9.]+|[0-9A-Fa-f.]*:[0-9A-Fa-f.]*:[0-9A-Fa-f:.]*");

  public CommonForm() {}

  @Override
  public String name() {
    return "access log";
  }

  @Override
  public @Nullable String read(String line, LogEntry entry) {
    int timeStart = line.indexOf(" [") + 2;
    int timeEnd = timeStart < 2 ? -1 : line.indexOf("] \"", timeStart);
    if (timeEnd < 0) {
      return "line: no time in brackets before a request in quotes" + RULE;
    }
    int requestStart = timeEnd + 3;
    int requestEnd = endOfQuoted(line, requestStart);
    if (requestEnd < 0) {
      return "request: not closed by a quote" + RULE;
    }
    if (line.substring(requestStart, requestEnd).equals(PLACEHOLDER)) {
      return NO_REQUEST;
    }

    entry.set(LogField.TIME, line.substring(timeStart, timeEnd));
    readClient(line.substring(0, timeStart - 2), entry);
    readStatusAndHeaders(line, requestEnd + 1, entry);
    if (requestStart == requestEnd) {
      return "request: empty, because the client sent no HTTP request; --where 'method!=' skips such lines";
    }
    return readRequest(line, requestStart, requestEnd, entry) ? null : "request: malformed" + RULE;
  }

  /** Parses {@code METHOD target HTTP/x}. Returns false if it is malformed. */
  static boolean readRequest(String line, int start, int end, LogEntry entry) {
    int methodEnd = line.indexOf(' ', start);
    int targetEnd = line.lastIndexOf(' ', end - 1);
    boolean wellFormed =
        methodEnd >= 0
            && methodEnd + 1 < targetEnd
            && isMethod(line, start, methodEnd)
            && line.startsWith("HTTP/", targetEnd + 1)
            && targetEnd + 6 < end;
    if (wellFormed) {
      entry.set(LogField.METHOD, line.substring(start, methodEnd));
      entry.set(LogField.TARGET, line.substring(methodEnd + 1, targetEnd));
    }
    return wellFormed;
  }

  /**
   * Parses the fields before the time. The ident field is {@code -} in nearly every log, so a
   * {@code -} in the third field rather than the second indicates a leading virtual host. A user
   * name may contain spaces.
   */
  private static void readClient(String text, LogEntry entry) {
    String[] words = text.split(" ", WORDS_BEFORE_TIME + 1);
    boolean hasVirtualHost =
        words.length > WORDS_BEFORE_TIME
            && !words[1].equals(PLACEHOLDER)
            && words[2].equals(PLACEHOLDER);
    int first = hasVirtualHost ? 1 : 0;
    if (hasVirtualHost) {
      entry.set(LogField.HOST, words[0]);
    } else if (words.length >= WORDS_BEFORE_TIME
        && !words[1].equals(PLACEHOLDER)
        && DOMAIN.matcher(words[1]).matches()
        && ADDRESS.matcher(words[0]).matches()) {
      // Shared hosting providers such as OVH log the virtual host in the ident field.
      entry.set(LogField.HOST, words[1]);
    }
    entry.set(LogField.ADDRESS, words[first]);
    if (words.length > first + 2) {
      String[] parts = text.split(" ", first + WORDS_BEFORE_TIME);
      entry.set(LogField.USER, parts[parts.length - 1]);
    }
  }

  private static void readStatusAndHeaders(String line, int start, LogEntry entry) {
    if (start + 1 >= line.length()) {
      return;
    }
    int end = line.indexOf(' ', start + 1);
    entry.set(LogField.STATUS, line.substring(start + 1, end < 0 ? line.length() : end));
    int referrer = line.indexOf(" \"", start);
    int referrerEnd = referrer < 0 ? -1 : endOfQuoted(line, referrer + 2);
    if (referrerEnd < 0) {
      return;
    }
    int agent = line.indexOf('"', referrerEnd + 1);
    int agentEnd = agent < 0 ? -1 : endOfQuoted(line, agent + 1);
    if (agentEnd >= 0) {
      entry.set(LogField.REFERRER, line.substring(referrer + 2, referrerEnd));
      entry.set(LogField.AGENT, line.substring(agent + 1, agentEnd));
    }
  }

  /** The index of the closing quote, or -1. Apache escapes an inner quote as {@code \"}. */
  static int endOfQuoted(String text, int start) {
    for (int i = start; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\\') {
        i++;
      } else if (c == '"') {
        return i;
      }
    }
    return -1;
  }

  private static boolean isMethod(String text, int start, int end) {
    for (int i = start; i < end; i++) {
      char c = text.charAt(i);
      boolean letter = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
      if (!letter && c != '-' && c != '_') {
        return false;
      }
    }
    return end > start;
  }
}
