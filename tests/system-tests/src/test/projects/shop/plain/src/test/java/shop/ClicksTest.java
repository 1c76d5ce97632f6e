package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.tallyring.client.TallyringClient;
import org.tallyring.test.Tallyring;

@Tallyring
class ClicksTest {

  @Test
  void clicksAreCounted(TallyringClient client) {
    client.record("clicks", "oak-desk");
    client.flush();

    assertEquals(1, client.count("clicks", "oak-desk"));
  }
}
