package org.tallyring.rpc.overload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class OverloadEpisodesTest {
  private final AtomicLong nanos = new AtomicLong();
  private final OverloadEpisodes episodes = new OverloadEpisodes(nanos::get);

  @Test
  void anEpisodeNamesItsNamespacesUntilRejectionsHaveStopped() {
    assertThat(episodes.current()).isEmpty();
    episodes.rejected("shop");
    nanos.addAndGet(OverloadEpisodes.GAP.toNanos() - 1);
    episodes.rejected("blog");
    assertThat(episodes.current())
        .contains("overloaded: 2 calls were rejected, in namespaces such as shop, blog");

    nanos.addAndGet(OverloadEpisodes.GAP.toNanos());
    assertThat(episodes.current()).isEmpty();
    episodes.rejected("blog");
    episodes.rejected("blog");
    assertThat(episodes.current()).contains("overloaded: 2 calls were rejected, in namespace blog");
  }
}
