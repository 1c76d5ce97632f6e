package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.NamespaceCatalog.Change;
import org.tallyring.testkit.Seed;

final class NamespaceCatalogTest {

  private static final int NAMES = 2_000;

  @Test
  void matchesASortedMapAndReportsItsChanges() {
    Random random = new Random(Seed.get());
    Map<String, NamespaceDefinition> model = new TreeMap<>();
    NamespaceCatalog catalog = NamespaceCatalog.EMPTY;
    for (int round = 0; round < 20; round++) {
      Map<String, NamespaceDefinition> before = new TreeMap<>(model);
      NamespaceCatalog earlier = catalog;
      for (int step = random.nextInt(400); step > 0; step--) {
        String name = "t" + random.nextInt(NAMES);
        var next = NamespaceDefinition.newBuilder().setName(name).setUid(random.nextInt(3)).build();
        boolean deletes = next.getUid() == 0;
        model.compute(name, (key, old) -> deletes ? null : next);
        catalog = deletes ? catalog.without(name) : catalog.with(next);
      }
      List<Change> expected = new ArrayList<>();
      for (int i = 0; i < NAMES; i++) {
        expected.add(new Change("t" + i, before.get("t" + i), model.get("t" + i)));
      }
      expected.removeIf(each -> Objects.equals(each.before(), each.after()));

      assertThat(catalog.changesSince(earlier)).containsExactlyInAnyOrderElementsOf(expected);
      assertThat(List.copyOf(catalog.values())).isEqualTo(List.copyOf(model.values()));
      assertThat(catalog).isEqualTo(NamespaceCatalog.copyOf(model)).hasSameHashCodeAs(model);
      assertThat(earlier).isEqualTo(before);
    }
  }
}
