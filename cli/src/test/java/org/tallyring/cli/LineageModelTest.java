package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Deletes, restores and replays a namespace whose name is reused. The model is a count per key: a
 * recovery must return to the counts before the loss.
 */
final class LineageModelTest {

  private static final List<String> KEYS = List.of("a1", "a2", "a3", "b1", "b2", "c1");
  private static final int ROUNDS = Tier.isSoak() ? 60 : 4;

  private final Random random = new Random(Seed.get());
  private final Map<String, Long> counts = new HashMap<>();

  /** The last backup of the current customer, and its counts. */
  private String backup = "";

  private Map<String, Long> backedUp = Map.of();

  private String lake = "";
  private boolean wasRestored;
  private int names;
  private int events;
  @AutoClose private ArchivedShop shop;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    shop = new ArchivedShop(directory, 4, StorageFormat.LATEST);
  }

  @Test
  void countsFollowTheLineage() {
    newCustomer();
    List<Runnable> steps =
        new ArrayList<>(
            List.of(
                this::record,
                this::record,
                this::record,
                this::deleteKeys,
                this::deleteKeys,
                this::backUp,
                this::recount,
                this::recover,
                this::recover,
                this::rollBack,
                this::replaceCustomer));
    for (int round = 0; round < ROUNDS; round++) {
      Collections.shuffle(steps, random);
      for (Runnable step : steps) {
        step.run();
        check("shop");
      }
    }
  }

  private void check(String namespace) {
    assertThat(Maps.toMap(KEYS, key -> shop.clicks(namespace, key)))
        .as(namespace)
        .isEqualTo(Maps.toMap(KEYS, key -> counts.getOrDefault(key, 0L)));
  }

  private String key() {
    return KEYS.get(random.nextInt(KEYS.size()));
  }

  private void newCustomer() {
    shop.create("shop");
    counts.clear();
    wasRestored = false;
    lake = "lake-" + names++;
    record();
    backUp();
    recount();
  }

  private void replaceCustomer() {
    String ended = lake;
    shop.delete();
    newCustomer();
    shop.fail("export --events --namespace shop --to ~/" + ended);
    shop.fail("replay --namespace shop ~/" + ended);
    shop.run("export --events --retain 0s --namespace shop --to ~/" + ended);
  }

  private void record() {
    for (int i = random.nextInt(6); i >= 0; i--) {
      String key = key();
      shop.record(
          "shop",
          List.of(
              random.nextBoolean()
                  ? ArchivedShop.event(key, events++)
                  : ArchivedShop.click(key).build()));
      counts.merge(key, 1L, Long::sum);
    }
  }

  private void deleteKeys() {
    boolean byPrefix = random.nextBoolean();
    String text = byPrefix ? key().substring(0, 1) : key();
    shop.run(
        "key delete --namespace shop --yes "
            + (random.nextBoolean() ? "--metric clicks " : "")
            + (byPrefix ? "--prefix " : "")
            + text);
    counts.keySet().removeIf(key -> key.startsWith(text));
  }

  private void backUp() {
    backup = "~/backup-" + names++;
    backedUp = Map.copyOf(counts);
    shop.run("backup --to " + backup + (random.nextBoolean() ? " --incremental" : ""));
  }

  private void recount() {
    shop.export(lake);
    if (!wasRestored) {
      shop.replay(lake, lake);
      check(lake);
    }
  }

  /** Restores in place, after a deletion, or over a stranger who has taken the name. */
  private void restore() {
    int kind = random.nextInt(3);
    if (kind > 0) {
      shop.delete();
    }
    if (kind > 1) {
      shop.create("shop");
      shop.record("shop", List.of(ArchivedShop.click(key()).setDelta(1_000).build()));
    }
    shop.run("restore --replace --namespace shop " + backup);
    wasRestored = true;
  }

  private void rollBack() {
    restore();
    counts.clear();
    counts.putAll(backedUp);
    record();
  }

  private void recover() {
    boolean exportsFirst = random.nextBoolean();
    if (exportsFirst) {
      shop.export(lake);
    }
    restore();
    if (!exportsFirst) {
      shop.export(lake);
    }
    shop.replay(lake, "shop");
    check("shop");
    shop.replay(lake, "shop");
  }
}
