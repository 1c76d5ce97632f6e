package shop;

import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TopK;
import org.tallyring.client.WindowSelection;

/** An application with nothing of Tallyring but the starter and its properties. */
@SpringBootApplication
public class Shop {

  private final TallyringClient tallyring;

  Shop(TallyringClient tallyring) {
    this.tallyring = tallyring;
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }

  void click(String product) {
    tallyring.record("clicks", product);
  }

  void clickInVain(String product) {
    tallyring.record("nobody-made-this-metric", product);
  }

  long clicks(String product) {
    tallyring.flush();
    return tallyring.count("clicks", product);
  }

  TopK best() {
    return tallyring.topK("clicks", WindowSelection.last(Duration.ofMinutes(1)), 10);
  }
}
