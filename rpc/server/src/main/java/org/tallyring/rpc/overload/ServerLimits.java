package org.tallyring.rpc.overload;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Overload limits of a server, across all callers. They are far above the load of a healthy
 * cluster, and keep the process alive when all clients call it at once.
 *
 * @param calls the maximum number of calls and HTTP requests in flight, including streams
 * @param connections the maximum number of open connections; 0 to {@linkplain #maxConnections()
 *     derive it} from the file descriptor limit
 * @param headerBytes the maximum size of one request's headers
 */
public record ServerLimits(int calls, int connections, int headerBytes) {

  /** The header limit fits a JWT with many roles. */
  public static final ServerLimits DEFAULT = new ServerLimits(50_000, 0, 16 << 10);

  /** The window of {@link #maxResets}. */
  public static final int RESET_WINDOW_SECONDS = 10;

  private static final int MIN_RESETS = 2_000;

  /** Assumed if the operating system reports no file descriptor limit. */
  private static final long DEFAULT_MAX_FILE_DESCRIPTORS = 16_384;

  public ServerLimits {
    if (calls < 1 || connections < 0 || headerBytes < 1) {
      throw new IllegalArgumentException(
          "limits: " + calls + ", " + connections + ", " + headerBytes + " (expected: at least 1)");
    }
  }

  /**
   * Returns how many calls one connection may cancel in a window before it is closed. A missed
   * deadline and a hedged call each reset their HTTP/2 stream, and the resets of a whole pause
   * arrive at once. So the limit lets one client cancel every permitted call and its retry.
   */
  public int maxResets() {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(MIN_RESETS, 2L * calls));
  }

  /**
   * Returns the connection limit. By default it is 75% of the file descriptor limit, because a
   * process without free descriptors cannot write its data either.
   */
  public int maxConnections() {
    if (connections > 0) {
      return connections;
    }
    long descriptors =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : DEFAULT_MAX_FILE_DESCRIPTORS;
    return (int) Math.min(Integer.MAX_VALUE, Math.max(1, descriptors / 4 * 3));
  }
}
