import com.segment.analytics.Analytics;
import com.segment.analytics.Callback;
import com.segment.analytics.messages.IdentifyMessage;
import com.segment.analytics.messages.Message;
import com.segment.analytics.messages.TrackMessage;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/** Sends three calls with Segment's Java SDK, and prints their outcomes. Takes a URL and a write key. */
public final class Track {
  public static void main(String[] arguments) throws InterruptedException {
    CountDownLatch pending = new CountDownLatch(3);
    Callback printer =
        new Callback() {
          @Override
          public void success(Message message) {
            System.out.println("sent " + message.type());
            pending.countDown();
          }

          @Override
          public void failure(Message message, Throwable failure) {
            System.out.println("failed: " + failure);
            pending.countDown();
          }
        };
    Analytics analytics =
        Analytics.builder(arguments[1]).endpoint(arguments[0]).callback(printer).build();
    analytics.enqueue(IdentifyMessage.builder().userId("ada"));
    for (int i = 0; i < 2; i++) {
      analytics.enqueue(
          TrackMessage.builder("Clicks").userId("ada").properties(Map.of("product_id", "java")));
    }
    analytics.flush();
    pending.await();
    // The SDK's idle threads would keep the process alive for a minute.
    System.exit(0);
  }
}
