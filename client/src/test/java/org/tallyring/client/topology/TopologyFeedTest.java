package org.tallyring.client.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.loop.ManualLoop;

final class TopologyFeedTest {

  private final ManualLoop loop = new ManualLoop();
  private final FakeCluster cluster = new FakeCluster(4, 3, loop).start();
  private final ShardChannels channels = cluster.channels();
  private final TopologyFeed feed =
      new TopologyFeed(List.of(cluster.address(0)), channels, loop, new Random(1));
  private final List<ClusterTopology> snapshots = new ArrayList<>();

  @BeforeEach
  void startFeed() {
    feed.addListener(snapshots::add);
    feed.start();
    loop.run();
  }

  @AfterEach
  void close() {
    feed.close();
    loop.run();
    channels.close();
    cluster.close();
  }

  @Test
  void currentIsTheLatestSnapshot() {
    assertThat(feed.first()).isCompleted();
    cluster.move(2, 1);
    loop.run();

    assertThat(snapshots).hasSize(2);
    assertThat(feed.current()).isSameAs(snapshots.get(1));
    assertThat(snapshots.get(1).range(2).getOwner()).isEqualTo("shard-1");
    assertThat(snapshots.get(1).range(2).getEpoch()).isEqualTo(2);
  }

  @Test
  void aLateListenerReceivesTheCurrentSnapshot() {
    List<ClusterTopology> late = new ArrayList<>();
    feed.addListener(late::add);
    loop.run();

    assertThat(late).hasSize(1);
  }

  @Test
  void failsOverToAnotherServer() {
    cluster.stop(0);
    loop.advance(Duration.ofSeconds(10));
    cluster.move(0, 1);
    loop.run();

    assertThat(feed.current()).isNotNull();
    assertThat(snapshots.get(snapshots.size() - 1).range(0).getOwner()).isEqualTo("shard-1");
  }

  @Test
  void tryNowSkipsTheBackoff() {
    cluster.stop(0);
    cluster.stop(1);
    cluster.stop(2);
    loop.advance(Duration.ofSeconds(30));
    int before = snapshots.size();
    cluster.start(0);
    cluster.start(1);
    cluster.start(2);
    loop.run();
    assertThat(snapshots).as("while it waits").hasSize(before);

    feed.tryNow();
    loop.run();
    assertThat(snapshots).hasSize(before + 1);

    // The timer of the skipped backoff fires, but does not subscribe again.
    loop.advance(Duration.ofSeconds(2));
    assertThat(snapshots).hasSize(before + 1);
  }

  @Test
  void resubscribeIsRateLimited() {
    int before = snapshots.size();
    feed.resubscribe();
    loop.advance(Duration.ofSeconds(2));
    assertThat(snapshots).hasSize(before);

    loop.advance(Duration.ofSeconds(2));
    feed.resubscribe();
    loop.advance(Duration.ofSeconds(1));
    assertThat(snapshots).hasSize(before + 1);
  }

  @Test
  void deliversNothingAfterClose() {
    feed.close();
    loop.run();
    cluster.move(2, 1);
    loop.advance(Duration.ofSeconds(10));

    assertThat(snapshots).hasSize(1);
  }
}
