package org.tallyring.shardserver.grpc.scan;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.query.scan.RankedView;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.Scans;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.shardserver.grpc.scan.RankedViews.View;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

final class RankedViewsTest {

  private static final long UID = 7;
  private static final List<CountsVersion> OLD = List.of(new CountsVersion(1, 1, 0));
  private static final List<CountsVersion> NEW = List.of(new CountsVersion(1, 2, 0));
  private static final RankedView RANKING =
      Scans.of(new RangeEngine(0))
          .view(UID, "clicks", Interval.window(WindowLevel.ALL, 0))
          .ranked();

  private final RankedViews views = new RankedViews(3 * RANKING.bytes());

  @Test
  void changedCountsAreReusedForOneSecond() {
    View view = views.add(key(0), OLD, RANKING, 100);

    assertThat(views.fresh(key(0), NEW, 99 + RankedViews.FRESH_MILLIS)).isEqualTo(view);
    assertThat(views.fresh(key(0), NEW, 100 + RankedViews.FRESH_MILLIS)).isNull();
  }

  @Test
  void unchangedCountsAreReusedAsOfNow() {
    View view = views.add(key(0), OLD, RANKING, 100);

    assertThat(views.fresh(key(0), OLD, 30_000)).isEqualTo(new View(view.range(), RANKING, 30_000));
    assertThat(views.fresh(new RankedViews.Key(UID, 0, 2, ByteString.EMPTY), OLD, 100))
        .as("another epoch")
        .isNull();
  }

  @Test
  void aPinOutlivesANewerRanking() {
    View first = views.add(key(0), OLD, RANKING, 0);
    views.pin(UID, 42, first, 0);
    View second = views.add(key(0), NEW, RANKING, 5_000);

    assertThat(views.pinned(UID, 42, 5_000)).containsExactly(first);
    assertThat(views.fresh(key(0), NEW, 5_000)).isEqualTo(second);
    assertThat(views.pinned(UID + 1, 42, 5_000)).isEmpty();
  }

  @Test
  void theLeastRecentlyUsedRankingIsEvictedEvenIfPinned() {
    views.add(key(0), OLD, RANKING, 0);
    views.pin(UID, 42, views.add(key(1), OLD, RANKING, 1), 1);
    views.add(key(2), OLD, RANKING, 2);
    assertThat(views.fresh(key(0), OLD, 3)).isNotNull();

    views.add(key(2), OLD, RANKING, 4);

    assertThat(views.fresh(key(1), OLD, 5)).isNull();
    assertThat(views.pinned(UID, 42, 5)).isEmpty();
    assertThat(views.fresh(key(0), OLD, 5)).isNotNull();
  }

  @Test
  void onlyTheRankingsOfOneQueryAreRetainedWhateverTheirSize() {
    RankedViews tiny = new RankedViews(1);
    for (int reading = 41; reading <= 42; reading++) {
      for (int range : List.of(5, 20, 63)) {
        tiny.pin(UID, reading, tiny.add(key(range), OLD, RANKING, 0), 0);
      }
    }

    assertThat(tiny.pinned(UID, 41, 0)).isEmpty();
    assertThat(tiny.pinned(UID, 42, 0))
        .extracting(view -> view.range().getRangeId())
        .containsExactly(5, 20, 63);
  }

  @Test
  void eachPageDefersTheIdleExpiry() {
    views.pin(UID, 42, views.add(key(0), OLD, RANKING, 0), 0);
    long now = 0;
    for (int page = 0; page < 3; page++) {
      now += RankedViews.IDLE_MILLIS - 1;
      assertThat(views.pinned(UID, 42, now)).hasSize(1);
    }

    assertThat(views.pinned(UID, 42, now + RankedViews.IDLE_MILLIS)).isEmpty();
    assertThat(views.fresh(key(0), OLD, now + RankedViews.IDLE_MILLIS)).isNull();
  }

  private static RankedViews.Key key(int range) {
    return new RankedViews.Key(UID, range, 1, ByteString.EMPTY);
  }
}
