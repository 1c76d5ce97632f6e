package org.tallyring.client;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.tallyring.client.recording.Labels;
import org.tallyring.client.recording.Recorder;
import org.tallyring.client.recording.SourceSection;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.topology.name.KeyRules;

/**
 * Records what is read from a log that can be read again: each increment counts once, whether the
 * log is read twice, by two at once, again after a crash, or on after a snapshot was restored. The
 * cluster remembers for ever up to which position of each part it has counted.
 *
 * <pre>{@code
 * try (SourceRecorder orders = client.source("orders")) {
 *   for (Record record : partition.readFrom(orders.countedUpTo("0", "purchases") + 1)) {
 *     orders.record("0", record.offset(), Increment.of("purchases", record.product()));
 *   }
 *   orders.flush(); // everything counts when this returns
 * }
 * }</pre>
 *
 * <p>For that to be true, the increments of a part are recorded in the order of their positions and
 * none is left out. Who begins somewhere behind {@link #countedUpTo} says that what lies between
 * counts, or shall not. Parts may be recorded by different threads, each by one.
 */
public final class SourceRecorder implements AutoCloseable {

  private final String source;
  private final Reader reader;
  private final Recorder recorder;
  private final Function<Increment, Labels> check;
  private final CallbackThread callbacks;
  private final Set<SourceRecorder> open;
  private final long countsId;
  private final Map<String, SourceSection> parts = new ConcurrentHashMap<>();
  private final boolean assignedTimes;
  private volatile int ranges;

  private SourceRecorder(
      String source,
      Reader reader,
      Recorder recorder,
      Function<Increment, Labels> check,
      CallbackThread callbacks,
      Set<SourceRecorder> open,
      long countsId,
      boolean assignedTimes) {
    this.assignedTimes = assignedTimes;
    this.source = source;
    this.reader = reader;
    this.recorder = recorder;
    this.check = check;
    this.callbacks = callbacks;
    this.open = open;
    this.countsId = countsId;
  }

  /**
   * Asks the cluster how far it has counted a source, then is ready to record.
   *
   * @param check refuses increments that are not valid, and gives the labels of others
   * @param callbacks the thread on which this must not be waited for
   * @param open has all that are not closed
   */
  static SourceRecorder open(
      String source,
      boolean assignedTimes,
      Reader reader,
      Supplier<Recorder> recorder,
      Function<Increment, Labels> check,
      CallbackThread callbacks,
      Set<SourceRecorder> open) {
    checkName("source", source);
    GetSourcePositionsResponse known = ask(reader, source);
    SourceRecorder opened =
        new SourceRecorder(
            source,
            reader,
            recorder.get(),
            check,
            callbacks,
            open,
            known.getNamespaceUid(),
            assignedTimes && known.getReadsAssignedTimes());
    open.add(opened);
    opened.learn(known);
    return opened;
  }

  private static GetSourcePositionsResponse ask(Reader reader, String source) {
    return reader.ask(
        new Question<>(
            "source_positions",
            null,
            Question.calling(
                CounterServiceGrpc::newStub,
                CounterServiceStub::getSourcePositions,
                GetSourcePositionsRequest.newBuilder()
                    .setNamespace(reader.namespace())
                    .setSource(source)
                    .build()),
            answer -> answer));
  }

  private void learn(GetSourcePositionsResponse known) {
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
            .setAssignedTimes(assignedTimes)
            .build();
    return new SourceSection(identity, ranges, counted);
  }

  /** The parts of which anything was counted when the cluster was asked last. */
  public Set<String> parts() {
    return Set.copyOf(parts.keySet());
  }

  /**
   * Asks the cluster up to where a part is counted, whatever its keys. What lies behind may be
   * counted for some keys and is then not counted again. To be asked when somebody else may have
   * recorded the part meanwhile.
   *
   * <p>The cluster remembers a position for each range of keys, and cannot tell a range for which
   * there was nothing in the part from one whose increments have not come yet. So a part with fewer
   * keys than the cluster has ranges can stay at -1 for ever, and is read from its beginning each
   * time: that counts nothing twice, but takes its time. Whoever wants to spare it remembers a
   * place of his own once {@link #flush} has returned, together with {@link #countsId}, and goes on
   * there while that is the same.
   *
   * @return the position, behind which to read on; -1 if nothing is counted, or some range of keys
   *     has never had any of the part
   * @throws TallyringException if there is no answer before the deadline
   */
  public long countedUpTo(String part) {
    learn(ask(reader, source));
    SourceSection known = parts.get(part);
    return known == null ? SourceSection.NOTHING : known.countedEverywhere();
  }

  /**
   * As {@link #countedUpTo(String)}, for one metric. Each metric has its own positions, so use this
   * when several readers count different metrics from one source.
   */
  public long countedUpTo(String part, String metric) {
    learn(ask(reader, source));
    SourceSection known = parts.get(part);
    return known == null ? SourceSection.NOTHING : known.countedEverywhere(metric);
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

  /** What to tell a user when {@link #isCoveredBySharedPosition} is true. */
  public static String sharedPositionsWarning(String metric) {
    return "records that were read before the upgrade to per-metric positions are duplicates for '"
        + metric
        + "', as for every metric that existed then. To count them for another metric, create a new one";
  }

  /**
   * Says which counts the source is counted into. It is another number after a snapshot was
   * restored into the namespace, or it was deleted and made anew: then what was read before may not
   * count any more, and the source has to be read again from where its counting began. A recorder
   * that was opened before refuses to go on ({@link ErrorReason#ERROR_REASON_SNAPSHOT_CONFLICT}).
   */
  public long countsId() {
    return countsId;
  }

  /**
   * Asks the cluster whether the counts have been replaced since this was opened, so that the
   * source has to be read again.
   *
   * @throws TallyringException if there is no answer before the deadline
   */
  public boolean isReplaced() {
    long present = ask(reader, source).getNamespaceUid();
    // Shards of earlier releases do not say.
    return present != 0 && countsId != 0 && present != countsId;
  }

  /**
   * Records an increment without asking for the result. Waits while there is no room.
   *
   * @param part the part that it was read from, 1-2,048 bytes of UTF-8 without control characters
   * @param position where it was read there, not below 0; higher than that of the one before
   * @throws TallyringException if the increment is not valid, and is left out; or because an
   *     earlier one could not be sent in time: then nothing goes on here, and whoever reads the
   *     source again with another recorder loses and doubles nothing
   * @throws IllegalStateException if this or the client is closed
   */
  public void record(String part, long position, Increment increment) {
    record(part, position, increment, increment.delta());
  }

  /** Sets how the rows of a part are sent. */
  void replace(String part, SourceSection section) {
    parts.put(part, section);
  }

  void record(String part, long position, Increment increment, long delta) {
    requireUnbroken();
    Labels labels = check.apply(increment);
    if (position < 0) {
      Refusals.refuse(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, "position: " + position + " (expected: from 0)");
    }
    SourceSection section = parts.get(part);
    if (section == null) {
      checkName("part", part);
      section = parts.computeIfAbsent(part, absent -> section(absent, List.of()));
    }
    recorder.recordFrom(
        section,
        position,
        increment.metric(),
        increment.sharedKey(),
        increment.sharedUser(),
        delta,
        TallyringClient.timeOf(increment),
        increment.sharedEventId(),
        labels);
  }

  /**
   * Waits until everything recorded so far counts or was refused for a reason of its own, of which
   * the client's {@code onFailure} was told.
   *
   * @throws TallyringException as {@link #record}, if something could not be sent in time
   * @throws IllegalStateException if a callback calls it, which would wait for itself
   */
  public void flush() {
    callbacks.refuse("flush");
    recorder.flush();
    requireUnbroken();
  }

  private void requireUnbroken() {
    failure()
        .ifPresent(
            failure -> {
              throw failure;
            });
  }

  /** Why nothing goes on here; empty while it does. */
  public Optional<TallyringException> failure() {
    return Optional.ofNullable(recorder.broken());
  }

  /** How the increments have ended so far; those that counted before are duplicates. */
  public RecordTotals totals() {
    return recorder.totals();
  }

  /**
   * Waits for what was recorded, or for its deadline, and takes no more.
   *
   * @throws IllegalStateException if a callback calls it, which would wait for itself
   */
  @Override
  public void close() {
    callbacks.refuse("close");
    if (open.remove(this)) {
      recorder.close();
      recorder.detach();
    }
  }

  private static void checkName(String what, String name) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    Refusals.refuse(
        ErrorReason.ERROR_REASON_BAD_PARAMETER, KeyRules.violation(what, bytes, 0, bytes.length));
  }
}
