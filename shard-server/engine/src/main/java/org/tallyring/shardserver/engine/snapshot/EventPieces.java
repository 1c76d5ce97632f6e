package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.SnapshotEvents;
import org.tallyring.proto.internal.v1.SnapshotFired;
import org.tallyring.proto.internal.v1.SnapshotSealing;
import org.tallyring.proto.internal.v1.SnapshotToldSpans;
import org.tallyring.proto.v1.Event;
import org.tallyring.shardserver.engine.key.FreezableTree;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.state.RuleEvaluator;
import org.tallyring.shardserver.engine.state.SpanEvaluator;
import org.tallyring.shardserver.history.Feature;

/** Writes and reads the snapshot pieces for the event log, window sealing and threshold state. */
final class EventPieces {

  // Upper bounds of the encoded size of an element, excluding its nested elements.
  private static final int ELEMENT_OVERHEAD_BYTES = 4;
  private static final int SEALING_BYTES = 24;
  private static final int FIRED_BYTES = 96;
  private static final int SLOT_BYTES = 5;
  private static final int FIRED_SPAN_BYTES = SLOT_BYTES + 10;

  private final int maxContentBytes;
  private final Consumer<SnapshotEvents> write;
  private final SnapshotEvents.Builder piece = SnapshotEvents.newBuilder();
  private int bytes;

  private EventPieces(int maxContentBytes, Consumer<SnapshotEvents> write) {
    this.maxContentBytes = maxContentBytes;
    this.write = write;
  }

  /**
   * Captures the current event state.
   *
   * @param maxContentBytes the size limit of a piece's content
   * @return a writer of the pieces, which can run later on another thread
   */
  static Consumer<Consumer<SnapshotEvents>> cut(EngineState state, int maxContentBytes) {
    List<Consumer<EventPieces>> steps = new ArrayList<>();
    long lastNumber = state.events.lastNumber();
    long dropped = state.events.droppedThresholdNumber();
    List<Event> events = List.copyOf(state.events.thresholdEvents());
    steps.add(pieces -> pieces.addThresholds(lastNumber, dropped, events));
    if (state.history.has(Feature.EVENT_BACKLOGS)) {
      Iterable<SnapshotEvents> backlogs = state.events.captureBacklogs();
      steps.add(pieces -> backlogs.forEach(pieces::addPart));
      List<SnapshotEvents> rules = state.events.rules().capture();
      steps.add(pieces -> rules.forEach(pieces::addPart));
    }
    for (HeldNamespace held : state.namespaces.all()) {
      long uid = held.uid();
      long sealedUntil = held.sealing().untilMillis();
      steps.add(pieces -> pieces.addSealing(uid, sealedUntil));
    }
    return writer(steps, maxContentBytes);
  }

  /** Captures a namespace's threshold state, which follows its counts. */
  static Consumer<Consumer<SnapshotEvents>> cutFired(
      NamespaceCounts namespace, int maxContentBytes) {
    List<Consumer<EventPieces>> steps = new ArrayList<>();
    long uid = namespace.uid();
    namespace
        .thresholds()
        .windows()
        .forEach(evaluator ->
            evaluator
                .fired()
                .forEach((startMillis, slots) -> {
                  List<Integer> copy = List.copyOf(slots);
                  String rule = evaluator.rule().getName();
                  steps.add(pieces -> pieces.addFired(uid, rule, startMillis, copy));
                }));
    namespace
        .thresholds()
        .spans()
        .forEach(evaluator -> {
          FreezableTree<Long> firedSpans = evaluator.frozenTold();
          steps.add(pieces -> pieces.addFiredSpans(uid, evaluator.rule().getName(), firedSpans));
        });
    return writer(steps, maxContentBytes);
  }

  private static Consumer<Consumer<SnapshotEvents>> writer(
      List<Consumer<EventPieces>> steps, int maxContentBytes) {
    return write -> {
      EventPieces pieces = new EventPieces(maxContentBytes, write);
      steps.forEach(step -> step.accept(pieces));
      pieces.end();
    };
  }

  private void addThresholds(long lastNumber, long droppedNumber, List<Event> events) {
    piece.setLastNumber(lastNumber).setDroppedThresholdNumber(droppedNumber);
    for (Event event : events) {
      reserve(event.getSerializedSize() + ELEMENT_OVERHEAD_BYTES);
      piece.addThresholdEvents(event);
    }
  }

  private void addPart(SnapshotEvents part) {
    reserve(part.getSerializedSize());
    piece.mergeFrom(part);
  }

  private void addSealing(long namespaceUid, long untilMillis) {
    reserve(SEALING_BYTES);
    piece.addSealings(
        SnapshotSealing.newBuilder()
            .setNamespaceUid(namespaceUid)
            .setSealedUntilMillis(untilMillis));
  }

  private void addFired(long namespaceUid, String rule, long startMillis, List<Integer> slots) {
    int from = 0;
    while (from < slots.size()) {
      reserve(FIRED_BYTES + rule.length() + SLOT_BYTES);
      int room = (maxContentBytes - bytes) / SLOT_BYTES + 1;
      int to = Math.min(slots.size(), from + room);
      bytes += (to - from - 1) * SLOT_BYTES;
      piece.addFired(
          SnapshotFired.newBuilder()
              .setNamespaceUid(namespaceUid)
              .setRule(rule)
              .setStartMillis(startMillis)
              .addAllSlots(slots.subList(from, to)));
      from = to;
    }
  }

  private void addFiredSpans(long namespaceUid, String rule, FreezableTree<Long> ends) {
    SnapshotToldSpans.Builder firedSpans = SnapshotToldSpans.newBuilder();
    ends.forEach((slot, end) -> {
      if (firedSpans.getSlotsCount() == 0 || bytes + FIRED_SPAN_BYTES > maxContentBytes) {
        flushFiredSpans(firedSpans);
        reserve(FIRED_BYTES + rule.length() + FIRED_SPAN_BYTES);
        firedSpans.setNamespaceUid(namespaceUid).setRule(rule);
      } else {
        bytes += FIRED_SPAN_BYTES;
      }
      firedSpans.addSlots(slot).addEndsMillis(end);
    });
    flushFiredSpans(firedSpans);
  }

  private void flushFiredSpans(SnapshotToldSpans.Builder firedSpans) {
    if (firedSpans.getSlotsCount() > 0) {
      piece.addToldSpans(firedSpans);
      firedSpans.clear();
    }
  }

  private void reserve(int needed) {
    if (bytes + needed > maxContentBytes) {
      end();
    }
    bytes += needed;
  }

  private void end() {
    if (!piece.build().equals(SnapshotEvents.getDefaultInstance())) {
      write.accept(piece.build());
    }
    piece.clear();
    bytes = 0;
  }

  /**
   * Restores a piece. Its namespaces must already be restored.
   *
   * @throws IllegalArgumentException if the piece is inconsistent with them
   */
  static void read(EngineState state, SnapshotEvents piece) {
    if (piece.getLastNumber() != 0) {
      state.events.restoreNumbers(piece.getLastNumber(), piece.getDroppedThresholdNumber());
    }
    for (Event event : piece.getThresholdEventsList()) {
      require(event.hasThresholdExceeded(), "the snapshot has an event of an unexpected type");
      state.events.restoreThreshold(event);
    }
    state.events.restoreBacklogs(piece);
    state.events.rules().restore(piece);
    for (SnapshotSealing sealing : piece.getSealingsList()) {
      held(state, sealing.getNamespaceUid()).sealing().restore(sealing.getSealedUntilMillis());
    }
    readFired(piece, uid -> namespace(state, uid));
  }

  /** Restores only the threshold state in a piece. */
  static void readFired(SnapshotEvents piece, LongFunction<NamespaceCounts> namespaces) {
    for (SnapshotFired fired : piece.getFiredList()) {
      NamespaceCounts namespace = namespaces.apply(fired.getNamespaceUid());
      for (int slot : fired.getSlotsList()) {
        require(
            slot >= 0 && slot < namespace.keys().size(),
            "the snapshot has a threshold of an unknown key");
      }
      evaluator(namespace.thresholds().windows(), fired.getRule())
          .restore(fired.getStartMillis(), fired.getSlotsList());
    }
    for (SnapshotToldSpans firedSpans : piece.getToldSpansList()) {
      NamespaceCounts namespace = namespaces.apply(firedSpans.getNamespaceUid());
      SpanEvaluator evaluator = evaluator(namespace.thresholds().spans(), firedSpans.getRule());
      require(
          firedSpans.getSlotsCount() == firedSpans.getEndsMillisCount(),
          "the snapshot has a threshold without its time");
      for (int i = 0; i < firedSpans.getSlotsCount(); i++) {
        int slot = firedSpans.getSlots(i);
        require(
            slot >= 0 && slot < namespace.keys().size(),
            "the snapshot has a threshold of an unknown key");
        evaluator.restore(slot, firedSpans.getEndsMillis(i));
      }
    }
  }

  private static <W extends RuleEvaluator> W evaluator(Stream<W> evaluators, String rule) {
    return evaluators
        .filter(evaluator -> evaluator.rule().getName().equals(rule))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("the snapshot has an unknown rule: " + rule));
  }

  private static NamespaceCounts namespace(EngineState state, long uid) {
    return state.namespaces.forWriting(uid, held(state, uid).name());
  }

  private static HeldNamespace held(EngineState state, long uid) {
    HeldNamespace namespace = state.namespaces.find(uid);
    if (namespace == null) {
      throw new IllegalArgumentException("the snapshot has events of an unknown namespace");
    }
    return namespace;
  }
}
