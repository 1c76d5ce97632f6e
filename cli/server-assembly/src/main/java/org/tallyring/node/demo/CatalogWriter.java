package org.tallyring.node.demo;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.tallyring.client.Attributes;
import org.tallyring.client.NamespaceUpdate;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;

/** Keeps the attributes of the products equal to the {@link Catalog}. Not thread-safe. */
final class CatalogWriter {

  private final Catalog catalog = new Catalog();
  private final TallyringClient shop;
  private Set<Attributes> written = Set.of();
  private long writtenMinute;

  CatalogWriter(TallyringClient shop) {
    this.shop = shop;
  }

  /** Writes what has changed, at most once a minute. The time is in seconds since 1970. */
  void update(long now) {
    long minute = now / 60;
    if (minute == writtenMinute) {
      return;
    }
    writtenMinute = minute;
    if (written.isEmpty() && !declare()) {
      return;
    }
    List<Attributes> all =
        IntStream.range(0, Catalog.SIZE)
            .mapToObj(index -> catalog.attributes(index, minute))
            .toList();
    shop.setAttributes(all.stream().filter(update -> !written.contains(update)).toList());
    written = Set.copyOf(all);
  }

  /**
   * Returns false if the demo must run without a catalog for now: its data has an older storage
   * format, or its user has given one of the names to a metric or a label.
   */
  private boolean declare() {
    try {
      shop.namespaces()
          .update(
              NamespaceUpdate.of(DemoSchema.SHOP)
                  .attributes(Catalog.NAME, Catalog.CATEGORY, Catalog.IN_STOCK));
      return true;
    } catch (TallyringException e) {
      if (e.reason() != ErrorReason.ERROR_REASON_UPGRADE_REQUIRED
          && e.reason() != ErrorReason.ERROR_REASON_BAD_ATTRIBUTE) {
        throw e;
      }
      return false;
    }
  }
}
