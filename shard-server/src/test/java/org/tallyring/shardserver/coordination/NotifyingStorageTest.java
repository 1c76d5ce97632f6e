package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.curator.framework.recipes.cache.CuratorCacheStorage;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;

final class NotifyingStorageTest {

  private final AtomicInteger changes = new AtomicInteger();
  private final NotifyingStorage storage =
      new NotifyingStorage(CuratorCacheStorage.standard(), changes::incrementAndGet);

  /** A newly created node (version 0), last modified by the given zxid. */
  private static ChildData node(long zxid) {
    Stat stat = new Stat();
    stat.setMzxid(zxid);
    return new ChildData("/member", stat, new byte[0]);
  }

  @Test
  void reportsARecreatedNodeWithTheSameVersion() {
    storage.put(node(1));
    storage.put(node(2));

    assertThat(changes).hasValue(2);
    assertThat(storage.get("/member")).contains(node(2));
  }

  @Test
  void doesNotReportAnUnchangedNode() {
    storage.put(node(1));
    storage.put(node(1));

    assertThat(changes).hasValue(1);
  }

  @Test
  void reportsARemovalOnce() {
    storage.put(node(1));
    storage.remove("/member");
    storage.remove("/member");

    assertThat(changes).hasValue(2);
    assertThat(storage.size()).isZero();
  }
}
