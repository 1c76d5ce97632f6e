package org.tallyring.client;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.recording.Recorder;
import org.tallyring.client.recording.Row;
import org.tallyring.client.recording.SourceSection;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceStub;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.topology.name.KeyRules;

/**
 * Records increments from a replayable log exactly once. The cluster permanently stores the highest
 * counted position of each part. So no increment counts twice if the log is reread, read by two
 * processes at once, or resumed after a crash or a snapshot restore.
 *
 * <pre>{@code
 * try (SourceRecorder orders = client.source("orders")) {
 *   for (Record record : partition.readFrom(orders.countedUpTo("0", "purchases") + 1)) {
 *     orders.record("0", record.offset(), Increment.of("purchases", record.product()));
 *   }
 *   orders.flush(); // all increments are counted when this returns
 * }
 * }</pre>
 *
 * <p>Record the increments of a part in position order, and skip none. If a reader starts after
 * {@link #countedUpTo}, the records in between are skipped; sending them later may return a
 * duplicate without counting them. Different threads may record different parts, but each part
 * needs a single thread.
 */
public final class SourceRecorder implements AutoCloseable {

  private final String source;
  private final Reader reader;
  private final Recorder recorder;
  private final ClientRuntime runtime;
  private final IncrementValidator validator;
  private final long countsId;
  private final long revision;
  private final Map<String, SourceSection> parts = new ConcurrentHashMap<>();
  private final Map<String, SourceSection> withAssignedTimes = new ConcurrentHashMap<>();
  private final boolean assignedTimes;
  private volatile int ranges;

  private SourceRecorder(
      String source,
      ClientRuntime runtime,
      GetSourcePositionsResponse known,
      boolean assignedTimes) {
    this.source = source;
    this.runtime = runtime;
    countsId = known.getNamespaceUid();
    revision = known.getNamespaceRevision();
    this.assignedTimes = assignedTimes;
    reader = runtime.reader();
    recorder = runtime.openSource();
    validator = new IncrementValidator(recorder::countRejected);
  }

  /** Queries the counted positions of a source, and returns a recorder that starts from them. */
  static SourceRecorder open(String source, boolean assignedTimes, ClientRuntime runtime) {
    checkName("source", source);
    // The positions only save sending duplicates, which the shards would recognize too.
    GetSourcePositionsResponse known = send(runtime.reader(), source, /* abridged= */ true);
    SourceRecorder opened = new SourceRecorder(source, runtime, known, assignedTimes);
    opened.updatePositions(known);
    return opened;
  }

  private static GetSourcePositionsResponse send(Reader reader, String source) {
    return send(reader, source, /* abridged= */ false);
  }

  private static GetSourcePositionsResponse send(Reader reader, String source, boolean abridged) {
    return reader.send(
        new ReadRequest<>(
            "source_positions",
            null,
            ReadRequest.calling(
                CounterServiceGrpc::newStub,
                CounterServiceStub::getSourcePositions,
                GetSourcePositionsRequest.newBuilder()
                    .setNamespace(reader.namespace())
                    .setSource(source)
                    .setAbridged(abridged)
                    .build()),
            response -> response));
  }

  private void updatePositions(GetSourcePositionsResponse known) {
    ranges = known.getRangesIncluded();
    known.getPositionsList().stream()
        .collect(Collectors.groupingBy(SourcePosition::getPart))
        .forEach((part, counted) -> parts.put(part, section(part, counted)));
  }

  private SourceSection section(String part, List<SourcePosition> counted) {
    SourcePart identity =
        SourcePart.newBuilder()
            .setSource(source)
            .setPart(part)
            .setNamespaceUid(countsId)
            .setNamespaceRevision(revision)
            .setAssignedTimes(assignedTimes)
            .build();
    return new SourceSection(identity, ranges, counted);
  }

  /** The parts that had a position when the cluster was last queried. */
  public Set<String> parts() {
    return Set.copyOf(parts.keySet());
  }

  /**
   * Queries the position up to which all ranges have counted a part. Later records may already be
   * counted for some keys; they are deduplicated. Call it again if another process may have
   * recorded the part.
   *
   * <p>The cluster stores one position per range. It cannot distinguish a range with no keys in the
   * part from a range whose increments have not arrived. A part with few distinct keys can
   * therefore stay at -1 and be reread from the start each time, which is correct but slow. To
   * avoid that, store your own checkpoint with {@link #countsId} after {@link #flush} returns, and
   * resume from it while that id is unchanged.
   *
   * @return the position after which to resume; -1 if any range has counted nothing from the part
   * @throws TallyringException if no response arrives before the deadline
   */
  public long countedUpTo(String part) {
    updatePositions(send(reader, source));
    SourceSection known = parts.get(part);
    return known == null ? SourceSection.NOTHING : known.countedEverywhere();
  }

  /**
   * As {@link #countedUpTo(String)}, for one metric. Each metric has its own positions, so use this
   * when several readers count different metrics from one source.
   */
  public long countedUpTo(String part, String metric) {
    updatePositions(send(reader, source));
    SourceSection known = parts.get(part);
    return known == null ? SourceSection.NOTHING : known.countedEverywhere(metric);
  }

  /**
   * Queries the highest position of each part in any range. Earlier records may be uncounted, so do
   * not resume from it. It decreases only after a rollback, a restore, an undo or the {@linkplain
   * #wasDeleted deletion} of the metric.
   *
   * @param metric null for any metric
   */
  public Map<String, Long> highestPositions(@Nullable String metric) {
    Map<String, Long> highest = new HashMap<>();
    for (SourcePosition range : send(reader, source).getPositionsList()) {
      if (metric == null || range.getByMetricCount() == 0) {
        highest.merge(range.getPart(), range.getPosition(), Math::max);
      }
      range.getByMetricList().stream()
          .filter(each -> each.getMetric().equals(metric))
          .forEach(each -> highest.merge(range.getPart(), each.getPosition(), Math::max));
    }
    return highest;
  }

  /** Queries whether a metric, or any if it is null, was ever deleted with its positions. */
  public boolean wasDeleted(@Nullable String metric) {
    var deleted = definition().getDeletedMetricsMap();
    return metric == null ? !deleted.isEmpty() : deleted.containsKey(metric);
  }

  /** Whether the source had any position for a metric when the cluster was last queried. */
  public boolean hasCounted(String metric) {
    return parts.values().stream().anyMatch(part -> part.hasCounted(metric));
  }

  /**
   * Whether an increment is a duplicate because of a position from storage format 2. Such a
   * position covers all metrics that existed at the upgrade, including those that it was not
   * counted for.
   */
  public boolean isCoveredBySharedPosition(String part, long position, String metric) {
    SourceSection known = parts.get(part);
    return known != null && known.isShared(metric, position);
  }

  /** The warning to show when {@link #isCoveredBySharedPosition} is true. */
  public static String sharedPositionsWarning(String metric) {
    return "records that were read before the upgrade to per-metric positions are duplicates for '"
        + metric
        + "', as for every metric that existed then. To count them for another metric, create a new one";
  }

  /**
   * Identifies the current generation of the namespace's counts. It changes when a snapshot is
   * restored into the namespace, or the namespace is deleted and recreated. Earlier records may
   * then be missing, so reread the source from where counting started. A recorder that was opened
   * before the change fails with {@link ErrorReason#ERROR_REASON_SNAPSHOT_CONFLICT}.
   */
  public long countsId() {
    return countsId;
  }

  /**
   * Queries the current {@link #countsId}, followed by those of the counts that it was restored
   * from, in this or another cluster, latest first.
   */
  public List<Long> lineage() {
    return Lineage.uids(definition());
  }

  /**
   * Queries whether the counts were replaced since this recorder was opened, in which case the
   * source must be reread.
   *
   * @throws TallyringException if no response arrives before the deadline
   */
  public boolean isReplaced() {
    return send(reader, source).getNamespaceUid() != countsId;
  }

  /**
   * Records an increment, fire-and-forget. Blocks while {@code maxBytesInFlight} are
   * unacknowledged, at most until the deadline, regardless of {@code maxBlock}.
   *
   * @param part the part that it was read from: 1-2,048 bytes of UTF-8 without control characters
   * @param position its position in the part: at least 0, and higher than the previous one
   * @throws TallyringException if the increment is invalid, in which case it is skipped; or if an
   *     earlier increment missed its deadline, which stops this recorder. Reread the source with a
   *     new recorder; nothing is lost or double-counted
   * @throws IllegalStateException if this recorder or the client is closed
   */
  public void record(String part, long position, Increment increment) {
    requireRunning();
    record(part, position, 0, validator.checked(increment));
  }

  /**
   * Records one of several increments that were read from one position, such as the lines of an
   * order. Every reader must give them the same ordinals.
   *
   * @param ordinal at least 1, and higher than the previous one at this position
   * @throws TallyringException as in {@link #record(String, long, Increment)}
   */
  public void record(String part, long position, int ordinal, Increment increment) {
    requireRunning();
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        ordinal < 1 ? "ordinal: " + ordinal + " (expected: at least 1)" : null);
    record(part, position, ordinal, validator.checked(increment));
  }

  /**
   * As {@link #record(String, long, Increment)}, for an increment whose producer set no event time.
   * It counts at its assigned time, and a retry with its event id and no time is a duplicate.
   */
  public void recordWithAssignedTime(String part, long position, Increment increment) {
    requireRunning();
    Row row = validator.checked(increment);
    SourceSection section = sectionAt(part, position);
    recorder.recordFrom(
        withAssignedTimes.computeIfAbsent(part, absent -> section.withAssignedTimes()),
        position,
        0,
        row);
  }

  /** Replaces the section of a part, which determines how its rows are sent. */
  void replace(String part, SourceSection section) {
    parts.put(part, section);
  }

  NamespaceDefinition definition() {
    GetNamespaceResponse response =
        new Namespaces(reader)
            .call(
                "get_namespace",
                AdminServiceStub::getNamespace,
                GetNamespaceRequest.newBuilder().setName(reader.namespace()).build());
    return response.getNamespace();
  }

  Row checked(Increment increment) {
    return validator.checked(increment);
  }

  void record(String part, long position, int ordinal, Row row) {
    recorder.recordFrom(sectionAt(part, position), position, ordinal, row);
  }

  private SourceSection sectionAt(String part, long position) {
    if (position < 0) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "position: " + position + " (expected: at least 0)");
    }
    SourceSection section = parts.get(part);
    if (section == null) {
      checkName("part", part);
      section = parts.computeIfAbsent(part, absent -> section(absent, List.of()));
    }
    return section;
  }

  /**
   * Blocks until every increment recorded so far is counted or rejected. Rejections are reported to
   * the client's {@code onFailure} listener.
   *
   * @throws TallyringException if an increment missed its deadline, as in {@link #record}
   * @throws IllegalStateException if called from a client callback
   */
  public void flush() {
    runtime.flush(recorder);
    requireRunning();
  }

  private void requireRunning() {
    failure()
        .ifPresent(failure -> {
          throw failure;
        });
  }

  /** The error that stopped this recorder; empty while it is running. */
  public Optional<TallyringException> failure() {
    return Optional.ofNullable(recorder.broken());
  }

  /**
   * The cumulative outcomes of this recorder's increments. Those that were already counted are
   * duplicates.
   */
  public RecordTotals totals() {
    return recorder.totals();
  }

  /**
   * Stops accepting increments, and blocks until those in flight are acknowledged or reach their
   * deadline.
   *
   * @throws IllegalStateException if called from a client callback
   */
  @Override
  public void close() {
    runtime.closeSource(recorder);
  }

  private static void checkName(String what, String name) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_PARAMETER, KeyRules.violation(what, bytes, 0, bytes.length));
  }
}
