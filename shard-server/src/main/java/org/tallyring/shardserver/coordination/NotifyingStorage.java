package org.tallyring.shardserver.coordination;

import java.util.Optional;
import java.util.stream.Stream;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.curator.framework.recipes.cache.CuratorCacheStorage;

/**
 * Curator cache storage that reports every change of its content.
 *
 * <p>The cache's own listeners miss a node that was deleted and recreated while disconnected,
 * because both nodes have version 0. That happens when a shard restarts during an outage.
 */
record NotifyingStorage(CuratorCacheStorage content, Runnable listener)
    implements CuratorCacheStorage {

  @Override
  public Optional<ChildData> put(ChildData data) {
    Optional<ChildData> previous = content.put(data);
    if (previous.isEmpty() || previous.get().getStat().getMzxid() != data.getStat().getMzxid()) {
      listener.run();
    }
    return previous;
  }

  @Override
  public Optional<ChildData> remove(String path) {
    Optional<ChildData> previous = content.remove(path);
    if (previous.isPresent()) {
      listener.run();
    }
    return previous;
  }

  @Override
  public Optional<ChildData> get(String path) {
    return content.get(path);
  }

  @Override
  public int size() {
    return content.size();
  }

  @Override
  public Stream<ChildData> stream() {
    return content.stream();
  }

  @Override
  public void clear() {
    content.clear();
  }
}
