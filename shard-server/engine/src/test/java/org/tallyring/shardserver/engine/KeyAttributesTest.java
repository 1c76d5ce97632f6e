package org.tallyring.shardserver.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.internal.v1.AttributesSet;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.Scan;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Attributes at sizes that span pages, and what {@link AllOperationsModelTest} cannot see. */
final class KeyAttributesTest {
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);

  private RangeEngine engine = new RangeEngine(0);

  @BeforeEach
  void define() {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder()
            .setRevision(1)
            .addAttributes("category")
            .addAttributes("seller")
            .addAttributes("name");
    definition.addMetricsBuilder().setName("sold");
    engine.apply(Rows.defined(definition));
  }

  private void set(int keys, String name, IntFunction<String> value) {
    AttributesSet.Builder entry = AttributesSet.newBuilder().setNamespaceUid(Batches.UID);
    for (int key = 0; key < keys; key++) {
      entry
          .addUpdatesBuilder()
          .setKey(ByteString.copyFromUtf8("k" + key))
          .putAttributes(name, AttributeValue.newBuilder().addValues(value.apply(key)).build());
    }
    engine.apply(JournalEntry.newBuilder().setAttributesSet(entry).build());
  }

  private RangeScan freeze(String filter) {
    return Scans.of(engine)
        .freeze(
            Batches.UID,
            ALL,
            Scans.plan("sold", ALL, Map.of())
                .setRankKeys(true)
                .setZeros(true)
                .addAllAttributeFilters(FilterText.parse(filter)));
  }

  private static List<String> keys(RangeScan scan) {
    return scan
        .run(RowSelection.newBuilder().setK(1_000).build(), any -> true)
        .getGroups(0)
        .getRowsList()
        .stream()
        .map(row -> row.getKey().toStringUtf8())
        .toList();
  }

  @Test
  void findsEachOf250000ValuesAlsoAfterASnapshot() {
    set(250_000, "name", key -> "n/" + key / 10 + "/" + key);
    engine = RangeEngine.restore(0, engine.snapshots().write(1 << 16));

    for (int key : new int[] {0, 4_095, 8_192, 65_534, 65_535, 65_536, 249_999}) {
      assertThat(keys(freeze("name=n/" + key / 10 + "/" + key))).containsExactly("k" + key);
      assertThat(keys(freeze("name under n/" + key / 10)))
          .containsExactlyElementsOf(
              IntStream.range(0, 10).mapToObj(i -> "k" + (key / 10 * 10 + i)).toList());
    }
  }

  /** A space and a hyphen have lower bytes than a slash. */
  @Test
  void aSubtreeExcludesTheValuesThatOnlyStartLikeIt() {
    List<String> values = List.of("a", "a b", "a-b/c", "a/", "a/b", "a/b/c", "a0", "aé", "b/a");
    set(values.size(), "category", values::get);

    assertThat(keys(freeze("category under a"))).containsExactly("k0", "k3", "k4", "k5");
    assertThat(keys(freeze("category under a-b"))).containsExactly("k2");
    assertThat(keys(freeze("category in (a,a/b,aé,b)"))).containsExactly("k0", "k4", "k7");
  }

  @Test
  void aFrozenScanKeepsItsValuesWhileTheirIdsAreReused() {
    set(100, "category", key -> key < 2 ? "old" : "other");
    RangeScan narrow = freeze("category=old");
    RangeScan broad = freeze("category!=other");
    set(100, "category", key -> key < 99 ? "other" : "new");

    assertThat(keys(narrow)).containsExactly("k0", "k1");
    assertThat(keys(broad)).containsExactly("k0", "k1");
    assertThat(keys(freeze("category=old"))).isEmpty();
    assertThat(keys(freeze("category=new"))).containsExactly("k99");
  }

  @Test
  void aScanOfACategoryHasOnlyItsKeys() {
    set(20_000, "category", key -> "c" + key % 1_000);
    ScanPlan plan =
        Scans.plan("sold", ALL, Map.of())
            .addAllAttributeFilters(FilterText.parse("category!=c1,category in (c7,c8)"))
            .build();

    assertThat(
            engine.reads().scans().freeze(Batches.UID, new Scan(plan, Calendar.UTC)).keys().size())
        .isEqualTo(40);
  }

  @Test
  void aDeletionErasesTheValuesOfItsKey() {
    set(1, "name", key -> "x");
    long small = engine.stats().size().bytes();
    set(1, "name", key -> "Ada Lovelace".repeat(80));
    assertThat(engine.stats().size().bytes()).isEqualTo(small + 959);

    engine.apply(Rows.deleted(Batches.NOON, "k0", false));

    assertThat(engine.snapshots().write(1 << 16))
        .noneMatch(chunk -> new String(chunk, ISO_8859_1).contains("Lovelace"));
    assertThat(keys(freeze("name!=none"))).isEmpty();
  }

  @Test
  void anAttributeTakesFourBytesPerKeyWithItsIndex() {
    int keys = 1 << 16;
    set(keys, "category", key -> "c");
    long before = engine.stats().size().bytes();
    set(keys, "seller", key -> "s" + key % 10);

    assertThat((engine.stats().size().bytes() - before) / keys).isEqualTo(4);
  }
}
