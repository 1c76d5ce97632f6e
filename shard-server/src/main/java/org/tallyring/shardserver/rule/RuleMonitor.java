package org.tallyring.shardserver.rule;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.primitives.Longs;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.internal.v1.RuleChecked;
import org.tallyring.proto.internal.v1.RuleState;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.engine.event.Downtime;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.loop.LoggingScheduler;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Runs the checks of the rules whose incidents are in this shard's ranges, one at a time. Those of
 * a key are in its range, and those of a total in the range of the rule's name. The journal fences
 * their outcomes, so an incident fires once through a failover. Idle while no rule needs checks.
 * Thread-safe.
 */
public final class RuleMonitor implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(RuleMonitor.class);

  private static final long MIN_PAUSE_MILLIS = 3_000;
  private static final long MAX_PAUSE_MILLIS = 30_000;

  /** The pause is this many times the duration of a round, which bounds the load of many rules. */
  private static final int PAUSE_FACTOR = 4;

  /** At most this much uptime is lost with an owner. */
  private static final long UPTIME_MILLIS = 20_000;

  /** Keeps an entry with the longest keys within the journal's limit. */
  private static final int CHANGES_PER_ENTRY = 100;

  /** A {@link RangeHandle} lasts one ownership term, so no check outlives that. */
  private record Job(long namespaceUid, ThresholdRule rule, RangeHandle range) {}

  private final ShardRanges ranges;
  private final ClusterWatch watch;
  private final Function<ScanRequest, ScanResponse> scanner;
  private final InstantSource clock;
  private final ScheduledExecutorService timer;
  private final ScheduledExecutorService thread;
  private final UptimeTracker uptime;
  private final AtomicBoolean sampling = new AtomicBoolean();

  /** The namespaces with rules that need checks. */
  private final Map<String, NamespaceDefinition> watched = new ConcurrentHashMap<>();

  /** Confined to the coordination thread. */
  private NamespaceCatalog catalog = NamespaceCatalog.EMPTY;

  // Confined to the monitor's thread.
  private Map<Job, RuleCheck> previous = Map.of();
  private Map<Job, RuleCheck> checks = new HashMap<>();
  private boolean scheduled;
  private long latestCheckMillis;

  /**
   * Does nothing before {@link #start}.
   *
   * @param scanner blocks, and throws unless every requested range responds
   * @param timer runs only short tasks
   */
  public RuleMonitor(
      ShardContext shard,
      ShardRanges ranges,
      ClusterWatch watch,
      Function<ScanRequest, ScanResponse> scanner,
      ScheduledExecutorService timer) {
    this.ranges = ranges;
    this.watch = watch;
    this.scanner = scanner;
    this.timer = timer;
    clock = shard.environment().clock();
    uptime = new UptimeTracker(() -> shard.disks().get().isPresent());
    thread = LoggingScheduler.daemon(shard.id() + "-rules");
  }

  /** The range with the incidents of a rule on a total or on one key. */
  public static int rangeOf(NamespaceDefinition namespace, ThresholdRule rule, int rangeCount) {
    return new RangeTable(rangeCount)
        .rangeOf(
            new KeyHash(namespace.getName())
                .hash((rule.getTotal() ? rule.getNameBytes() : rule.getKey()).toByteArray()));
  }

  public void start() {
    watch.listen(this::follow);
  }

  private void follow(ClusterView view) {
    for (NamespaceCatalog.Change change : view.namespaces().changesSince(catalog)) {
      NamespaceDefinition namespace = change.after();
      if (namespace == null
          || thread.isShutdown()
          || namespace.getRulesList().stream()
              .noneMatch(
                  rule -> Rules.isScheduled(rule) || Rules.isAnomaly(rule) || rule.getRecovery())) {
        watched.remove(change.name());
        continue;
      }
      watched.put(change.name(), namespace);
      if (sampling.compareAndSet(false, true)) {
        sample();
      }
      thread.execute(() -> {
        checkScheduled(namespace);
        schedule(MIN_PAUSE_MILLIS);
      });
    }
    catalog = view.namespaces();
  }

  private void sample() {
    sampling.set(false);
    if (!watched.isEmpty() && !thread.isShutdown() && sampling.compareAndSet(false, true)) {
      var _ = timer.schedule(this::sample, 1, TimeUnit.SECONDS);
    }
    uptime.sample(watch.view(), clock.millis());
  }

  /** Checks a rule that has just been stored. A failure is left to the next round. */
  public CompletableFuture<Void> checkNow(NamespaceDefinition namespace, String name) {
    uptime.sample(watch.view(), clock.millis());
    return CompletableFuture.runAsync(
        () ->
            namespace.getRulesList().stream()
                .filter(rule -> rule.getName().equals(name))
                .forEach(rule -> check(namespace, rule, rangesOf(namespace, rule))),
        thread);
  }

  private void schedule(long pauseMillis) {
    if (!scheduled && !thread.isShutdown() && !(watched.isEmpty() && checks.isEmpty())) {
      scheduled = true;
      var _ = thread.schedule(this::round, pauseMillis, TimeUnit.MILLISECONDS);
    }
  }

  private boolean hasReturnedFrom(long millis) {
    return millis - clock.millis() >= ShardClock.MIN_RETURN_MILLIS;
  }

  private void round() {
    long started = clock.millis();
    previous = checks;
    checks = new HashMap<>();
    try {
      watched.values().forEach(this::checkScheduled);
      checkUnresolved();
    } finally {
      previous = Map.of();
      scheduled = false;
      schedule(
          Longs.constrainToRange(
              PAUSE_FACTOR * (clock.millis() - started), MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
    }
  }

  private void checkScheduled(NamespaceDefinition namespace) {
    namespace.getRulesList().stream()
        .filter(Rules::isScheduled)
        .forEach(rule -> check(namespace, rule, rangesOf(namespace, rule)));
  }

  private List<RangeHandle> rangesOf(NamespaceDefinition namespace, ThresholdRule rule) {
    return rule.getTotal() || !rule.getKey().isEmpty()
        ? ranges.find(rangeOf(namespace, rule, ranges.rangeCount())).stream().toList()
        : List.copyOf(ranges.all());
  }

  private void checkUnresolved() {
    ListMultimap<Map.Entry<String, ThresholdRule>, RangeHandle> byRule = ArrayListMultimap.create();
    for (RangeHandle range : ranges.all()) {
      List<RuleState> states = range.readAlerts(reads -> reads.rules().unresolved()).join();
      if (states != null) {
        states.forEach(
            state -> byRule.put(Map.entry(state.getNamespace(), state.getRule()), range));
      }
    }
    for (Map.Entry<String, ThresholdRule> rule : byRule.keySet()) {
      NamespaceDefinition namespace = watched.get(rule.getKey());
      if (namespace != null && namespace.getRulesList().contains(rule.getValue())) {
        check(namespace, rule.getValue(), byRule.get(rule));
      }
    }
  }

  private void check(NamespaceDefinition namespace, ThresholdRule rule, List<RangeHandle> owned) {
    if (owned.isEmpty() || thread.isShutdown()) {
      return;
    }
    if (hasReturnedFrom(latestCheckMillis)) {
      // They would wait for the time that the wrong clock has shown them.
      checks = new HashMap<>();
      previous = Map.of();
    }
    latestCheckMillis = clock.millis();
    try {
      RuleCounts counts = new RuleCounts(namespace, rule, latestCheckMillis, scanner);
      for (RangeHandle range : owned) {
        if (!hasLastingIncidents(range, namespace)) {
          continue;
        }
        Job job = new Job(namespace.getUid(), rule, range);
        RuleCheck check =
            Objects.requireNonNullElseGet(
                checks.remove(job),
                () -> previous.getOrDefault(job, RuleCheck.of(rule, range.rangeId())));
        if (run(check, namespace, counts, range)) {
          checks.put(job, check);
        }
      }
    } catch (RuntimeException e) {
      // Missing ranges are reported elsewhere.
      if (Errors.reasonOf(e) != ErrorReason.ERROR_REASON_INCOMPLETE
          && !thread.isShutdown()
          && watched.containsKey(namespace.getName())) {
        log.warn(
            "cannot check rule {} of namespace {}; retrying: {}",
            rule.getName(),
            namespace.getName(),
            Errors.unwrap(e).toString());
      }
    }
  }

  /** Whether a range is served here, in at least storage format 7. */
  private static boolean hasLastingIncidents(RangeHandle range, NamespaceDefinition namespace) {
    Boolean has = range.readAlerts(reads -> reads.has(Feature.LASTING_INCIDENTS)).join();
    // An idle range follows the cluster's format only with its next entry.
    return Boolean.TRUE.equals(
        Boolean.FALSE.equals(has)
            ? range
                .append(
                    definition(namespace).build(),
                    engine -> engine.reads().has(Feature.LASTING_INCIDENTS))
                .join()
            : has);
  }

  private static JournalEntry.Builder definition(NamespaceDefinition namespace) {
    return JournalEntry.newBuilder()
        .setNamespaceDefined(NamespaceDefined.newBuilder().setDefinition(namespace));
  }

  /** Returns false if the range is not served here, or a drop cannot be told from an outage. */
  private boolean run(
      RuleCheck check, NamespaceDefinition namespace, RuleCounts counts, RangeHandle range) {
    ThresholdRule rule = counts.windows().rule();
    RuleState state = range.readAlerts(reads -> reads.rules().of(namespace.getName(), rule)).join();
    if (state == null) {
      return false;
    }
    boolean ends = rule.getRecovery() || Rules.isAnomaly(rule);
    List<Uptime> uptimes = Rules.isScheduled(rule) || ends ? recordUptime(range) : List.of();
    if (uptimes == null || (Rules.isDrop(rule) && uptime.at(clock.millis()).isEmpty())) {
      return false;
    }
    RuleChecked.Builder outcome = RuleChecked.newBuilder();
    check.run(counts, state, new Downtime(uptimes, uptime.outagesOf(namespace.getUid())), outcome);
    if (hasReturnedFrom(counts.windows().nowMillis())) {
      return false;
    }
    if (Rules.isScheduled(rule) && !state.getProgress().hasStartedMillis()) {
      outcome.getProgressBuilder().setStartedMillis(counts.windows().nowMillis());
      // The range may have no key of the namespace.
      if (!append(range, definition(namespace))) {
        return false;
      }
    }
    int changes = outcome.getChangesCount();
    for (int from = 0;
        from < changes || (from == 0 && outcome.hasProgress());
        from += CHANGES_PER_ENTRY) {
      int to = Math.min(changes, from + CHANGES_PER_ENTRY);
      RuleChecked.Builder part =
          RuleChecked.newBuilder()
              .setNamespaceUid(namespace.getUid())
              .setRule(rule)
              .addAllChanges(outcome.getChangesList().subList(from, to));
      if (!append(
          range,
          JournalEntry.newBuilder()
              .setRuleChecked(to == changes ? part.setProgress(outcome.getProgress()) : part))) {
        return false;
      }
    }
    return true;
  }

  /** The uptimes, of which the last continues until now; null if the range is not served here. */
  private @Nullable List<Uptime> recordUptime(RangeHandle range) {
    List<Uptime> known = range.readAlerts(reads -> reads.rules().uptimes()).join();
    Boolean observed = range.readAlerts(reads -> reads.rules().awaitsUptime()).join();
    if (known == null || observed == null) {
      return null;
    }
    long knownUntil = known.isEmpty() ? Long.MIN_VALUE : known.get(known.size() - 1).getEndMillis();
    Uptime current = uptime.at(clock.millis()).orElse(null);
    if (current == null) {
      return Stream.concat(
              known.stream(), Stream.of(Uptime.newBuilder().setStartMillis(clock.millis()).build()))
          .toList();
    }
    // Without a rule, nothing has recorded the time since then. It was no outage.
    if (!observed && !known.isEmpty()) {
      current =
          current.toBuilder()
              .setStartMillis(Math.min(knownUntil, current.getStartMillis()))
              .build();
    }
    return knownUntil >= Math.max(current.getStartMillis(), current.getEndMillis() - UPTIME_MILLIS)
        ? known
        : range
            .append(
                JournalEntry.newBuilder().setUptime(current).build(),
                engine -> engine.reads().rules().uptimes())
            .join();
  }

  /**
   * It has no timeout: after one, the next check could repeat an outcome that is still in flight.
   */
  private static boolean append(RangeHandle range, JournalEntry.Builder entry) {
    return range.append(entry.build(), engine -> true).join() != null;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
