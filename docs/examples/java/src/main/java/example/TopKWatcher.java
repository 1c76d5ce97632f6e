package example;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.RankedKey;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.WatchTopKResponse;

/**
 * Passes each new ranking to a listener, until its thread is interrupted. A restart or a proxy can
 * end the stream. It then subscribes again, and the new stream starts with the whole ranking.
 */
record TopKWatcher(Channel channel, GetTopKRequest request, Consumer<List<RankedKey>> listener)
    implements Runnable {

  @Override
  public void run() {
    int failures = 0;
    try {
      while (true) {
        StatusRuntimeException end = Status.UNAVAILABLE.asRuntimeException();
        try {
          // No deadline, because the stream is meant to last.
          Iterator<WatchTopKResponse> stream =
              TopKServiceGrpc.newBlockingStub(channel).watchTopK(request);
          while (stream.hasNext()) {
            WatchTopKResponse response = stream.next();
            failures = 0;
            // An unchanged response is a heartbeat without items.
            if (!response.getUnchanged()) {
              listener.accept(response.getItemsList());
            }
          }
        } catch (StatusRuntimeException failure) {
          end = failure;
        }
        if (!Retries.isRetryable(end)) {
          throw end;
        }
        Retries.backOff(failures++, end);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
