package org.tallyring.shardserver.engine.deduplication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.tallyring.shardserver.engine.Batches.session;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.RowResults;

class SessionTableTest {

  private static final long START = 1_000_000_000L;
  private static final long IDLE = SessionTable.IDLE_MILLIS;
  private static final long MINUTE = SessionTable.SWEEP_INTERVAL_MILLIS;

  private final SessionTable sessions = new SessionTable();

  private void begin() {
    sessions.sweep(START);
    sessions.advance(session(1), 1, START, 0, 0);
  }

  @Test
  void anUnknownSessionHasNoSequence() {
    assertThat(sessions.lastSequence(session(1))).isEqualTo(-1);
  }

  @Test
  void aSessionExpiresAfterMoreThanAnIdleHour() {
    begin();
    sessions.sweep(START + IDLE);
    assertThat(sessions.lastSequence(session(1))).isEqualTo(1);

    sessions.sweep(START + IDLE + MINUTE);
    assertThat(sessions.lastSequence(session(1))).isEqualTo(-1);
  }

  @Test
  void sweepsAreAMinuteApart() {
    begin();
    sessions.sweep(START + IDLE);
    sessions.sweep(START + IDLE + MINUTE - 1);

    assertThat(sessions.sweptAtMillis()).isEqualTo(START + IDLE);
    assertThat(sessions.lastSequence(session(1))).isEqualTo(1);
  }

  @Test
  void aBatchAcceptedBeforeTheSweepIsAppliedAfterIt() {
    begin();
    sessions.sweep(START + IDLE + 1);
    assertThat(sessions.lastSequence(session(1))).isEqualTo(-1);

    sessions.advance(session(1), 2, START + IDLE + 1, 0, 0);
    assertThat(sessions.lastSequence(session(1))).isEqualTo(2);
  }

  @Test
  void anExpiredSessionMayRestartAtSequenceOne() {
    begin();
    sessions.sweep(START + IDLE + 1);

    sessions.advance(session(1), 1, START + IDLE + 1, 0, 0);
    assertThat(sessions.lastSequence(session(1))).isEqualTo(1);
  }

  @Test
  void theNextSweepDeletesExpiredSessions() {
    begin();
    sessions.sweep(START + IDLE + 1);
    assertThat(held(sessions.frozen())).hasSize(1);
    sessions.sweep(START + IDLE + 1 + MINUTE);

    assertThat(held(sessions.frozen())).isEmpty();
    assertThatIllegalStateException()
        .isThrownBy(() -> sessions.advance(session(1), 2, START + IDLE + 1 + MINUTE, 0, 0));
  }

  @Test
  void anActiveSessionDoesNotExpire() {
    begin();
    for (int i = 2; i < 10; i++) {
      long now = START + i * (IDLE - MINUTE);
      sessions.sweep(now);
      sessions.advance(session(1), i, now, 0, 0);
    }
    assertThat(sessions.lastSequence(session(1))).isEqualTo(9);
  }

  private static Map<ByteString, Long> held(FrozenSessions table) {
    Map<ByteString, Long> held = new LinkedHashMap<>();
    table.all().forEachRemaining(session -> held.put(session.id(), session.sequence()));
    return held;
  }

  /** The model removes deleted sessions eagerly, which must be indistinguishable from the table. */
  @Property(tries = 100)
  void lazyCleanupMatchesTheModelAndFrozenViewsDoNotChange(@ForAll long seed) {
    Random random = new Random(seed);
    SessionTable table = new SessionTable();
    Map<ByteString, long[]> model = new HashMap<>();
    List<FrozenSessions> views = new ArrayList<>();
    List<Map<ByteString, Long>> expected = new ArrayList<>();
    long sweptAt = 0;
    long now = START;
    for (int i = 0; i < 2_000; i++) {
      now += random.nextInt(50) == 0 ? random.nextInt(3 * (int) IDLE / 2) : random.nextInt(5_000);
      if (now - sweptAt >= MINUTE) {
        long before = sweptAt;
        model.values().removeIf(each -> before - each[1] > IDLE);
        sweptAt = now;
      }
      table.sweep(now);
      ByteString id = session(random.nextInt(400));
      long[] last = model.computeIfAbsent(id, absent -> new long[2]);
      boolean known = last[0] > 0 && sweptAt - last[1] <= IDLE;
      assertThat(table.lastSequence(id)).isEqualTo(known ? last[0] : -1);
      last[0] = known ? last[0] + 1 : 1;
      last[1] = now;
      table.advance(id, last[0], now, 0, 0);
      if (random.nextInt(100) == 0) {
        views.add(table.frozen());
        expected.add(sequences(model));
      }
    }
    views.add(table.frozen());
    expected.add(sequences(model));
    for (int i = 0; i < views.size(); i++) {
      assertThat(held(views.get(i))).isEqualTo(expected.get(i));
    }
  }

  private record Sent(RequestIdentity request, long atMillis, List<RowResults> results) {}

  @Property(tries = 10)
  void sessionsOfAnySizeSurviveSplitsAndPurges(@ForAll long seed) {
    Random random = new Random(seed);
    SessionTable table = new SessionTable();
    Map<ByteString, Sent> model = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    long now = START;
    for (int i = 0; i < 10_000; i++) {
      now += random.nextInt(1_500);
      table.sweep(now);
      ByteString id = session(random.nextInt(3) == 0 ? random.nextInt(100) : random.nextInt());
      Sent last = model.get(id);
      boolean known = last != null && table.sweptAtMillis() - last.atMillis <= IDLE;
      List<RowResults> results = last != null && known ? last.results : new ArrayList<>();
      results.add(results(random, now));
      long fingerprint = known ? 0 : random.nextLong() | 1;
      RequestIdentity request = new RequestIdentity(random.nextInt(5), fingerprint);
      table.advance(id, results.size(), now, request.namespaceUid(), fingerprint);
      table.retain(id, results.size(), results.get(results.size() - 1).toByteString());
      model.put(id, new Sent(request, now, results));
    }
    table.removeRequests(3, now);
    model
        .values()
        .removeIf(each -> each.request.namespaceUid() == 3 && each.request.fingerprint() != 0);
    long cutoff = table.sweptAtMillis() - IDLE;
    table.sweep(now + MINUTE);
    model.values().removeIf(each -> each.atMillis < cutoff);

    assertThat(List.copyOf(held(table.frozen()).keySet())).isEqualTo(List.copyOf(model.keySet()));
    table
        .frozen()
        .all()
        .forEachRemaining(session -> {
          Sent sent = Objects.requireNonNull(model.get(session.id()));
          assertThat(session.appliedAtMillis()).isEqualTo(sent.atMillis);
          assertThat(new RequestIdentity(session.namespaceUid(), session.fingerprint()))
              .isEqualTo(sent.request);
          for (int i = 0; i < sent.results.size(); i++) {
            assertThat(table.results(session.id(), i + 1))
                .isEqualTo(i < sent.results.size() - 8 ? null : sent.results.get(i));
          }
        });
    table.sweep(now + 2 * IDLE);
    table.sweep(now + 3 * IDLE);
    table.purge();
    assertThat(table.bytes()).isZero();
  }

  private static RowResults results(Random random, long now) {
    RowResults.Builder results = RowResults.newBuilder();
    long[] resets = {
      0, now - 1, now + random.nextInt(), (now / MINUTE + 1) * MINUTE, Long.MAX_VALUE
    };
    boolean quotas = random.nextBoolean();
    int rows = random.nextInt(10) == 0 ? 1 << random.nextInt(9) : 1;
    for (int row = 0; row < rows; row++) {
      results.addCounts(random.nextLong() >> random.nextInt(64));
      if (quotas) {
        results.addResetTimesMillis(resets[random.nextInt(resets.length)]);
      }
      switch (random.nextInt(4)) {
        case 0 -> results.addRejectedRows(row);
        case 1 -> results.addDuplicateRows(row);
        default -> {}
      }
      if (quotas && random.nextBoolean()) {
        results
            .addDecisionsBuilder()
            .setRetryAfterMillis(
                random.nextBoolean() ? -1 : results.getResetTimesMillis(row) - now);
      }
    }
    return results.build();
  }

  private static Map<ByteString, Long> sequences(Map<ByteString, long[]> model) {
    Map<ByteString, Long> sequences = new HashMap<>();
    model.forEach((id, last) -> sequences.put(id, last[0]));
    return sequences;
  }
}
