package org.tallyring.files.accesslog;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the access logs of AWS Application and Classic Load Balancers. Their requests have an
 * absolute URL, which is split into the host and the target.
 */
public final class LoadBalancerForm implements LogForm {

  private static final String RULE =
      " (expected: [type] time balancer client:port ... \"METHOD URL HTTP/x\" \"agent\" ...)";

  /** A Classic Load Balancer omits the type. AWS appends new fields, so the rest is ignored. */
  private static final Pattern LINE =
      Pattern.compile(
          "(?:[a-z0-9]+ )?(?<time>\\d{4}-\\d\\d-\\d\\dT\\S+) \\S+ (?<client>\\S+):\\d+ (?:\\S+ ){4}"
              + "(?<status>\\S+) (?:\\S+ ){3}\"");

  private static final Pattern URL = Pattern.compile("[a-z0-9]+://([^/?]*)(.*)");

  public LoadBalancerForm() {}

  /** Whether a line is an entry of such a log. */
  public static boolean isEntry(String line) {
    return LINE.matcher(line).lookingAt();
  }

  @Override
  public String name() {
    return "access log of an AWS load balancer";
  }

  @Override
  public @Nullable String read(String line, LogEntry entry) {
    Matcher fields = LINE.matcher(line);
    int end = fields.lookingAt() ? CommonForm.endOfQuoted(line, fields.end()) : -1;
    if (end < 0) {
      return "line: not an entry of a load balancer log" + RULE;
    }
    // TCP listeners, and connections that close before a request, log - as the method.
    if (line.startsWith("- ", fields.end())) {
      return NO_REQUEST;
    }
    entry.set(LogField.TIME, fields.group("time"));
    entry.set(LogField.ADDRESS, fields.group("client"));
    entry.set(LogField.STATUS, fields.group("status"));
    int agentEnd = line.startsWith(" \"", end + 1) ? CommonForm.endOfQuoted(line, end + 3) : -1;
    if (agentEnd >= 0) {
      entry.set(LogField.AGENT, line.substring(end + 3, agentEnd));
    }
    if (!CommonForm.readRequest(line, fields.end(), end, entry)) {
      return "request: malformed" + RULE;
    }
    Matcher url = URL.matcher(String.valueOf(entry.get(LogField.TARGET)));
    if (url.matches()) {
      entry.set(LogField.HOST, LogEntry.withoutPort(url.group(1)));
      entry.set(LogField.TARGET, url.group(2).startsWith("/") ? url.group(2) : "/" + url.group(2));
    }
    return null;
  }
}
