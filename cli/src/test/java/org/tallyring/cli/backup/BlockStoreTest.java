package org.tallyring.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import com.google.common.hash.Hashing;
import com.google.common.reflect.Reflection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.storage.DirectoryStore;
import org.tallyring.storage.ObjectStore;

final class BlockStoreTest {

  private static final byte[] CONTENT = {1, 2, 3};

  private ObjectStore store;

  @BeforeEach
  void open(@TempDir Path directory) {
    store = new DirectoryStore(directory);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeleteThatOutlivesItsLockDamagesNoLaterBackup(boolean retrySucceeds) throws IOException {
    new BlockStore(store).put(CONTENT, bytes -> {});
    List<String> stalled = new ArrayList<>();
    BlockStore pruner =
        new BlockStore(
            Reflection.newProxy(
                ObjectStore.class,
                (proxy, method, arguments) -> {
                  if (method.getName().equals("delete")) {
                    stalled.add((String) arguments[0]);
                    if (!retrySucceeds) {
                      throw new IOException("timeout");
                    }
                  }
                  return method.invoke(store, arguments);
                }));
    if (retrySucceeds) {
      pruner.retainOnly(Set.of());
    } else {
      assertThatThrownBy(() -> pruner.retainOnly(Set.of())).hasMessage("timeout");
    }

    BackupBlock block = new BlockStore(store).put(CONTENT, bytes -> {});
    new BlockStore(store).retainOnly(Set.of(BlockStore.nameOf(block)));
    for (String name : stalled) {
      store.delete(name);
    }

    assertThat(new BlockStore(store).get(block)).isEqualTo(CONTENT);
    new BlockStore(store).retainOnly(Set.of());
    assertThat(store.list("")).isEmpty();
  }

  @Test
  void uploadsAnArchivedBlockAgainUnderItsName() throws IOException {
    BackupBlock block = new BlockStore(store).put(CONTENT, bytes -> {});
    Set<String> files = store.list("").keySet();
    BlockStore next =
        new BlockStore(
            Reflection.newProxy(
                ObjectStore.class,
                (proxy, method, arguments) ->
                    method.getName().equals("listArchived")
                        ? files
                        : method.invoke(store, arguments)));
    AtomicLong written = new AtomicLong();

    assertThat(next.isReusable(block)).isFalse();
    next.put(CONTENT, written::addAndGet);
    next.put(CONTENT, written::addAndGet);

    assertThat(written).hasValue(block.getStoredBytes());
    assertThat(store.list("")).containsOnlyKeys(files);
  }

  @Test
  void reusesTheBlocksOfAnInterruptedBackup() throws IOException {
    new BlockStore(store).put(CONTENT, bytes -> {});
    BlockStore next = new BlockStore(store);
    AtomicLong written = new AtomicLong();
    next.put(CONTENT, written::addAndGet);

    assertThat(written).hasValue(0);
  }

  @Test
  void repairsAndDeletesABlockOfTheFirstLayout() throws IOException {
    String hash = Hashing.sha256().hashBytes(CONTENT).toString();
    String name = "blocks/" + hash.substring(0, 2) + "/" + hash;
    store.write(name, new byte[1]);
    store.write(name + ".txt", CONTENT);

    new BlockStore(store).put(CONTENT, bytes -> {});

    assertThat(Zstd.decompress(store.read(name).orElseThrow(), CONTENT.length)).isEqualTo(CONTENT);
    new BlockStore(store).retainOnly(Set.of());
    assertThat(store.list("")).containsOnlyKeys(name + ".txt");
  }
}
