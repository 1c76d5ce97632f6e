package org.tallyring.rpc.overload;

import com.github.benmanes.caffeine.cache.AsyncLoadingCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.LoadShedding;

/**
 * Passes the calls of one server through {@link AdmissionControl}, and meters them. Thread-safe.
 */
public final class CallAdmitter {
  /** The position of a call in the queue, or its share of the concurrency limit. */
  public interface Permit {
    /**
     * Must be called when the call ends; {@code left} says whether its caller has left before the
     * response.
     */
    void release(boolean left);
  }

  /** Built once, because a rejection must be cheap. Their retry delays are 0.5 to 1.5 s. */
  private static final List<StatusRuntimeException> REJECTIONS =
      IntStream.rangeClosed(10, 30)
          .mapToObj(step ->
              LoadShedding.error(
                  "the server is overloaded, and has not started this call. Retry later, send less, or add nodes",
                  Duration.ofMillis(50L * step)))
          .toList();

  /** Stands for a namespace that does not exist, or that exceeds {@link #MAX_LABELS}. */
  private static final String OTHER = "(other)";

  private static final int MAX_LABELS = 100;

  private final AdmissionControl control;
  private final MeterRegistry registry;
  private final String server;

  /** Callers choose the names, so only those that exist may reach the metrics and the log. */
  private final AsyncLoadingCache<String, String> reportedNames;

  private final Map<String, Counter> rejected = new ConcurrentHashMap<>();

  /**
   * Registers the meters.
   *
   * @param server the value of the {@code server} tag
   * @param namespaces looks up a namespace, and fails if it does not exist
   */
  public CallAdmitter(
      AdmissionControl control,
      MeterRegistry registry,
      String server,
      Function<String, CompletableFuture<?>> namespaces) {
    this.control = control;
    this.registry = registry;
    this.server = server;
    reportedNames =
        Caffeine.newBuilder()
            .maximumSize(10_000)
            .expireAfterWrite(Duration.ofMinutes(1))
            .executor(Runnable::run)
            .buildAsync((name, executor) ->
                namespaces.apply(name).handle((found, absent) -> absent == null ? name : OTHER));
    rejected.put(OTHER, counter(OTHER));
    Gauge.builder("tallyring.queued.calls", control, AdmissionControl::waiting)
        .description("Calls that wait for admission in this process")
        .tag("server", server)
        .register(registry);
    Gauge.builder("tallyring.concurrency.limit", control, AdmissionControl::limit)
        .description("Adaptive limit on the weight of the calls that run in this process")
        .tag("server", server)
        .register(registry);
  }

  public AdmissionControl control() {
    return control;
  }

  /**
   * Starts or rejects a call, now or later.
   *
   * @param deadline the deadline that the caller has declared, if any
   * @param executor runs a decision that is made later
   */
  public Permit admit(
      String namespace,
      CallClass kind,
      @Nullable Deadline deadline,
      Executor executor,
      Runnable start,
      Consumer<StatusRuntimeException> reject) {
    Consumer<CallQueue.State> decide =
        state -> {
          if (state == CallQueue.State.RUNNING) {
            start.run();
          } else if (state == CallQueue.State.ENDED) {
            reject.accept(rejection(namespace));
          }
        };
    CallQueue.Call call =
        new CallQueue.Call(
            namespace,
            kind,
            deadline == null ? CallQueue.NO_TIMEOUT : deadline.timeRemaining(TimeUnit.MILLISECONDS),
            state -> {
              try {
                executor.execute(() -> decide.accept(state));
              } catch (RejectedExecutionException stopping) {
                // The server closes its connections, which ends the call.
              }
            });
    decide.accept(control.add(call));
    return left -> control.end(call, left);
  }

  /** Whether a call has waited in its socket for longer than it should take in all. */
  public static boolean isLate(Deadline deadline, long unreadNanos) {
    return TimeUnit.NANOSECONDS.toMillis(unreadNanos)
        > ConcurrencyLimit.targetOf(deadline.timeRemaining(TimeUnit.MILLISECONDS));
  }

  /** Counts the rejection of a call whose namespace is not known. */
  public void countUnread() {
    countRejection(OTHER);
  }

  /** Counts the rejection of a call, and returns its error. */
  public StatusRuntimeException rejection(String namespace) {
    var _ = reportedNames.get(namespace).thenAccept(this::countRejection);
    return REJECTIONS.get(ThreadLocalRandom.current().nextInt(REJECTIONS.size()));
  }

  private void countRejection(String namespace) {
    control.episodes().rejected(namespace);
    boolean fits = rejected.size() <= MAX_LABELS || rejected.containsKey(namespace);
    rejected.computeIfAbsent(fits ? namespace : OTHER, this::counter).increment();
  }

  private Counter counter(String namespace) {
    return Counter.builder("tallyring.shed.calls")
        .description("Calls rejected because the server is overloaded")
        .tags("server", server, "namespace", namespace)
        .register(registry);
  }
}
