package example;

import io.grpc.Channel;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.RankedKey;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.WatchTopKResponse;

/**
 * Passes each new ranking to a listener, until its thread is interrupted. A restart or a proxy can
 * end the stream, and gRPC does not retry a stream that has delivered a message. So the watcher
 * subscribes again, and the new stream starts with the whole ranking.
 */
record TopKWatcher(Channel channel, GetTopKRequest request, Consumer<List<RankedKey>> listener)
    implements Runnable {

  private static final Set<Code> PERMANENT =
      Set.of(Code.INVALID_ARGUMENT, Code.NOT_FOUND, Code.UNAUTHENTICATED, Code.PERMISSION_DENIED);

  @Override
  public void run() {
    try {
      while (true) {
        watch();
        Thread.sleep(1_000);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private void watch() {
    try {
      Iterator<WatchTopKResponse> stream =
          TopKServiceGrpc.newBlockingStub(channel).watchTopK(request);
      while (stream.hasNext()) {
        WatchTopKResponse response = stream.next();
        // An unchanged response is a heartbeat without items.
        if (!response.getUnchanged()) {
          listener.accept(response.getItemsList());
        }
      }
    } catch (StatusRuntimeException end) {
      if (PERMANENT.contains(end.getStatus().getCode())) {
        throw end;
      }
    }
  }
}
