package shop;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.RecordRequest;

/** Counts through the plain stubs. */
final class StubClicks {

  static void run(String server, String namespace, String text)
      throws InvalidProtocolBufferException {
    ByteString key = ByteString.copyFromUtf8(text);
    ManagedChannel channel =
        Grpc.newChannelBuilder(server, InsecureChannelCredentials.create()).build();
    var stub = CounterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
    RecordRequest.Builder write = RecordRequest.newBuilder().setNamespace(namespace);
    write.addIncrementsBuilder().setMetric("clicks").setKey(key).setDelta(100);
    stub.record(write.build());
    GetCountsRequest.Builder read =
        GetCountsRequest.newBuilder().setNamespace(namespace).setMetric("clicks").addKeys(key);
    System.out.println("count: " + stub.getCounts(read.build()).getCounts(0).getCount());
    try {
      stub.getCounts(read.setMetric("typo").build());
    } catch (StatusRuntimeException e) {
      ErrorInfo error = StatusProto.fromThrowable(e).getDetails(0).unpack(ErrorInfo.class);
      System.out.println("reason: " + error.getReason());
    }
    channel.shutdownNow();
  }
}
