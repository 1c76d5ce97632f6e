package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.base.Objects;
import com.google.protobuf.StringValue;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;
import org.tallyring.test.Tallyring;
import org.tallyring.test.TallyringCluster;
import org.tallyring.test.TallyringServer;

@Tallyring(shared = false)
@Timeout(120)
class ShopTest {

  private static final int CLICKS = 1000;

  @Test
  void clicksAreCountedThroughARestartOfTheCluster(
      TallyringServer server, TallyringCluster cluster) {
    try (ConfigurableApplicationContext application =
        SpringApplication.run(
            Shop.class,
            "--tallyring.servers=" + server.address(),
            "--tallyring.namespace=" + server.namespace())) {
      Shop shop = application.getBean(Shop.class);
      HealthIndicator health =
          application.getBean("tallyringHealthIndicator", HealthIndicator.class);
      shop.click("oak-desk");
      assertEquals(1, shop.clicks("oak-desk"));
      assertEquals(4, shop.best().label().rangesIncluded());
      await(Status.UP, health);

      click(shop);
      cluster.stop();
      await(Status.DOWN, health);
      click(shop);
      cluster.startAgain();
      click(shop);
      shop.clickInVain("walnut-lamp");

      assertEquals(1 + 3 * CLICKS, shop.clicks("oak-desk"));
      assertEquals(List.of("walnut-lamp"), application.getBean(Failures.class).keys);
      assertEquals(
          1 + 3 * CLICKS,
          application
              .getBean(MeterRegistry.class)
              .get("tallyring.client.applied.increments")
              .functionCounter()
              .count());
    }
  }

  /** An answer takes as long as it takes on a busy machine; after a second it is taken for none. */
  private static void await(Status expected, HealthIndicator health) {
    while (!health.health().getStatus().equals(expected)) {
      Thread.onSpinWait();
    }
  }

  private static void click(Shop shop) {
    for (int i = 0; i < CLICKS; i++) {
      shop.click("oak-desk");
    }
  }

  @Test
  void theApplicationHasAnOldGuavaAndAnOldProtobuf() {
    // Guava 21 took this away, Protobuf 4 brought that.
    assertEquals("old", Objects.firstNonNull(null, "old"));
    assertEquals("old", StringValue.of("old").getValue());
    assertThrows(
        ClassNotFoundException.class, () -> Class.forName("com.google.protobuf.RuntimeVersion"));
  }
}
