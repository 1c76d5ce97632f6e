package org.tallyring.shardserver.engine.strategy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SlotSketchesTest {

  @ParameterizedTest
  @ValueSource(ints = {4, 7, 8, 12, 16})
  void packedSketchesStayBitIdenticalToThoseOfTheLibrary(int log2Registers) {
    Random random = new Random(log2Registers);
    Map<Integer, UserSketch> expected = new HashMap<>();
    SlotSketches sketches = new SlotSketches(log2Registers);
    for (int i = 0; i < 12_000; i++) {
      int slot = (int) Math.pow(500, random.nextDouble()) - 1;
      byte[] user = ("user-" + random.nextInt(1 + i)).getBytes(StandardCharsets.UTF_8);
      UserSketch plain = expected.computeIfAbsent(slot, absent -> new UserSketch(log2Registers));
      plain.add(user);
      sketches.add(slot, user);
      assertThat(sketches.get(slot)).isEqualTo(plain.users());
      if (i % 500 == 0) {
        SlotSketches reloaded = sketches.emptied();
        sketches.forEachCell((cell, each) -> {
          assertThat(reloaded.encode(cell.get()))
              .isEqualTo(Objects.requireNonNull(expected.get(each)).toBytes());
          reloaded.put(each, cell.get());
        });
        assertThat(reloaded.size()).isEqualTo(expected.size());
        sketches = reloaded;
      }
    }
  }
}
