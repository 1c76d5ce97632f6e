package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.BackUpRangeRequest;
import org.tallyring.proto.v1.BackUpRangeResponse;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.certificate.CertificateAuthority;
import org.tallyring.testkit.Waits;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;

/** Tests streams that fill one TLS connection together, as those of a backup do. */
final class ConcurrentStreamsTest {

  private static final int STREAMS = 400;

  @TempDir Path directory;

  /** Small and large messages, so that the connection fills up and drains often. */
  private static List<BackUpRangeResponse> responsesTo(BackUpRangeRequest request) {
    Random random = new Random(request.getRangeId());
    return IntStream.range(0, 12)
        .mapToObj(_ -> new byte[random.nextBoolean() ? 10 : random.nextInt(128 << 10)])
        .map(data -> BackUpRangeResponse.newBuilder().setState(ByteString.copyFrom(data)).build())
        .toList();
  }

  private static Callable<Boolean> arrivesWhole(ManagedChannel channel, int stream) {
    BackUpRangeRequest request = BackUpRangeRequest.newBuilder().setRangeId(stream).build();
    return () ->
        ImmutableList.copyOf(
                AdminServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(Waits.TIMEOUT)
                    .backUpRange(request))
            .equals(responsesTo(request));
  }

  @Test
  void everyStreamEnds() throws Exception {
    Path certificate = directory.resolve("server.pem");
    Path key = directory.resolve("server.key");
    CertificateAuthority.in(directory, Instant.now())
        .issue("server", List.of("127.0.0.1"), Instant.now(), certificate, key);
    CertificateFiles files =
        CertificateFiles.open(
            certificate, key, directory.resolve(CertificateAuthority.CERTIFICATE));
    try (RunningAggregator running =
            new RunningAggregator(
                Set.of(), new ServerSecurity(files, Authenticator.OPEN, Credentials.NONE, null));
        ExecutorService callers = Executors.newFixedThreadPool(8)) {
      running.servers.stubs.on(
          AdminServiceGrpc.getBackUpRangeMethod(),
          (request, call) -> {
            responsesTo(request).forEach(call::onNext);
            call.onCompleted();
          });
      ManagedChannel channel =
          Grpc.newChannelBuilder(
                  "127.0.0.1:" + running.aggregator.port(),
                  Credentials.of(files, null).forChannel())
              .build();
      try {
        // Later traffic can revive a stalled stream, so each round ends before the next begins.
        for (int first = 0; first < STREAMS; first += 8) {
          List<Callable<Boolean>> round =
              IntStream.range(first, first + 8).mapToObj(i -> arrivesWhole(channel, i)).toList();
          for (Future<Boolean> stream : callers.invokeAll(round)) {
            assertThat(stream.get()).isTrue();
          }
        }
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
