package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PagingSessionsTest {

  private long nowNanos;
  private final PagingSessions readings =
      new PagingSessions(
          new Ticker() {
            @Override
            public long read() {
              return nowNanos;
            }
          });

  @Test
  void aReadingIsKnownForAMinuteAfterItsLastPage() {
    List<PageView> views = List.of(view());
    readings.remember(7, views);
    for (int i = 0; i < 3; i++) {
      nowNanos += PagingSessions.IDLE.toNanos() - 1;
      assertThat(readings.views(7)).isEqualTo(views);
    }
    assertThat(readings.views(8)).isEmpty();

    nowNanos += PagingSessions.IDLE.toNanos();

    assertThat(readings.views(7)).isEmpty();
  }

  @Test
  void ofTooManyThoseReadLongestAgoAreForgotten() {
    List<PageView> views = Collections.nCopies(16_384, view());
    long most = PagingSessions.MAX_PLACES / 16_384;
    for (long reading = 1; reading <= most + 1; reading++) {
      readings.remember(reading, views);
    }

    assertThat(readings.views(1)).isEmpty();
    assertThat(readings.views(most + 1)).hasSize(16_384);
  }

  /** Nobody reads from it. */
  @SuppressWarnings("NullAway")
  private static PageView view() {
    return new PageView(0, 1, null);
  }
}
