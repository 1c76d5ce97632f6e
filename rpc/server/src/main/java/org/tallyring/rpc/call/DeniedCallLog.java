package org.tallyring.rpc.call;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.rpc.authentication.ServerSecurity;

/**
 * Writes denied calls to the audit log, or to the server's log if there is none. Thread-safe.
 *
 * <p>Anyone who reaches the port can cause a denial, so lines are truncated and rate limited. The
 * limit per source keeps one misconfigured client from hiding the others.
 */
final class DeniedCallLog {
  static final Duration PERIOD = Duration.ofMinutes(10);
  static final int MAX_LINES = 100;
  static final int MAX_LINES_PER_SOURCE = 10;
  private static final int MAX_FIELD_LENGTH = 200;
  private static final Logger log = LoggerFactory.getLogger(DeniedCallLog.class);

  private final InstantSource clock;
  private final Consumer<String> lines;
  private final Map<String, Integer> linesBySource = new HashMap<>();
  private Instant periodStart = Instant.MIN;
  private int written;
  private long omitted;

  DeniedCallLog(ServerSecurity security, InstantSource clock) {
    Consumer<String> audit = security.audit();
    this.clock = clock;
    this.lines = audit == null ? line -> log.info("denied: {}", line) : audit;
  }

  /**
   * Logs a denial unless a limit is reached. The next line reports how many were omitted.
   *
   * @param caller empty if the caller is not authenticated
   * @param address the client's IP address, without the port
   */
  synchronized void add(String caller, String address, String call, Status status) {
    Instant now = clock.instant();
    if (now.isBefore(periodStart) || !now.isBefore(periodStart.plus(PERIOD))) {
      periodStart = now;
      written = 0;
      linesBySource.clear();
    }
    String source = caller + " " + address;
    if (written == MAX_LINES || linesBySource.getOrDefault(source, 0) == MAX_LINES_PER_SOURCE) {
      omitted++;
      return;
    }
    written++;
    int ofSource = linesBySource.merge(source, 1, Integer::sum);
    ObjectNode line =
        JsonNodeFactory.instance
            .objectNode()
            .put("time", now.toString())
            .put("caller", truncated(caller))
            .put("address", address)
            .put("call", truncated(call))
            .put("outcome", status.getCode().name());
    String description = status.getDescription();
    if (description != null) {
      line.put("message", truncated(description));
    }
    if (omitted > 0) {
      line.put("omitted_before", omitted);
      omitted = 0;
    }
    if (written == MAX_LINES || ofSource == MAX_LINES_PER_SOURCE) {
      line.put("omitting_until", periodStart.plus(PERIOD).toString());
    }
    lines.accept(line.toString());
  }

  private static String truncated(String text) {
    return text.length() <= MAX_FIELD_LENGTH ? text : text.substring(0, MAX_FIELD_LENGTH) + "...";
  }
}
