package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.v1.Increment;
import org.tallyring.shardserver.history.StorageFormat;

/** Tests the period of an archive's replay against a real shard. */
final class ArchivePeriodTest {

  @Test
  void datesAreThoseOfTheArchivedNamespace(@TempDir Path directory) throws IOException {
    try (ArchivedShop shop = new ArchivedShop(directory, 4, StorageFormat.LATEST)) {
      shop.run("namespace create shop --metrics clicks --time-zone America/New_York");
      shop.export("lake");
      shop.record(
          "shop",
          List.of(
              click("february", "2024-02-29T23:30:00-05:00"),
              click("march", "2024-03-31T23:30:00-04:00")));
      shop.export("lake");

      shop.run("replay --create ~/lake --namespace recount --start 2024-03-01 --end 2024-04-01");

      assertThat(shop.clicks("recount", "february")).isZero();
      assertThat(shop.clicks("recount", "march")).isEqualTo(1);
    }
  }

  private static Increment click(String key, String time) {
    return ArchivedShop.click(key).setEventTimeMillis(Instant.parse(time).toEpochMilli()).build();
  }
}
