import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceImplBase;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;

/** The baseline of `benchmarks/run overhead`: Armeria handlers that do no work. */
@SuppressWarnings("DefaultPackage") // It is launched as a source file.
final class EmptyServer extends CounterServiceImplBase {
  public static void main(String[] args) {
    byte[] body = new byte[1 << 20];
    Server.builder()
        .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(args[0])))
        .service(GrpcService.builder().addService(new EmptyServer()).build())
        .service(
            "/bytes",
            (context, request) ->
                HttpResponse.of(
                    HttpStatus.OK,
                    MediaType.JSON_UTF_8,
                    HttpData.wrap(body, 0, Integer.parseInt(context.query()))))
        .build()
        .start()
        .join();
    System.out.println("The empty server is ready");
  }

  @Override
  public void getCounts(GetCountsRequest request, StreamObserver<GetCountsResponse> call) {
    call.onNext(GetCountsResponse.getDefaultInstance());
    call.onCompleted();
  }
}
