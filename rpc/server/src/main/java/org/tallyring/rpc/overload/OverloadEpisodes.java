package org.tallyring.rpc.overload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports an overload in the status, and in one log line per episode. Thread-safe. */
final class OverloadEpisodes {
  private static final Logger log = LoggerFactory.getLogger(OverloadEpisodes.class);

  /** Rejections that are closer together belong to one episode. */
  static final Duration GAP = Duration.ofSeconds(10);

  private static final int MAX_NAMES = 5;

  private final LongSupplier nanos;

  @GuardedBy("this")
  private final Set<String> namespaces = new LinkedHashSet<>();

  @GuardedBy("this")
  private long rejected;

  @GuardedBy("this")
  private long lastNanos;

  OverloadEpisodes(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Records a rejected call. */
  synchronized void rejected(String namespace) {
    if (!isOpen()) {
      rejected = 0;
      namespaces.clear();
      log.warn(
          "The server is overloaded, and rejects the excess calls of namespace {} with OVERLOADED."
              + " See TallyringOverloaded in docs/guides/runbooks.md",
          namespace);
    }
    rejected++;
    lastNanos = nanos.getAsLong();
    if (namespaces.size() < MAX_NAMES) {
      namespaces.add(namespace);
    }
  }

  synchronized Optional<String> current() {
    return isOpen()
        ? Optional.of(
            "overloaded: %d calls were rejected, in %s %s"
                .formatted(
                    rejected,
                    namespaces.size() == 1 ? "namespace" : "namespaces such as",
                    String.join(", ", namespaces)))
        : Optional.empty();
  }

  @GuardedBy("this")
  private boolean isOpen() {
    return rejected > 0 && nanos.getAsLong() - lastNanos < GAP.toNanos();
  }
}
