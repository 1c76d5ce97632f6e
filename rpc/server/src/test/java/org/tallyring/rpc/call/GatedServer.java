package org.tallyring.rpc.call;

import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.InFlightCalls;

/** Starts an in-process server whose services are behind a gate. */
final class GatedServer {

  private GatedServer() {}

  static Server start(
      String name, Authenticator authenticator, List<ServerServiceDefinition> services)
      throws IOException {
    Gate gate =
        new Gate(
            authenticator,
            new DeniedCallLog(ServerSecurity.NONE, InstantSource.system()),
            new InFlightCalls(Integer.MAX_VALUE),
            new CallAdmitter(
                new AdmissionControl(),
                new SimpleMeterRegistry(),
                "test",
                CompletableFuture::completedFuture));
    MethodTable table = new MethodTable(request -> true);
    services.forEach(table::add);
    InProcessServerBuilder server = InProcessServerBuilder.forName(name).directExecutor();
    new GrpcJavaCodec(gate, Runnable::run).addTo(server, table);
    return server.build().start();
  }
}
