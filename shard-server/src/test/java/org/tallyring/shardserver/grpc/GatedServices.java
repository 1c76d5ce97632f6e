package org.tallyring.shardserver.grpc;

import io.grpc.BindableService;
import io.grpc.ServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.call.Gate;
import org.tallyring.rpc.call.GrpcJavaCodec;
import org.tallyring.rpc.call.MethodTable;
import org.tallyring.rpc.overload.AdmissionControl;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.InFlightCalls;

/** Serves a test's service behind the gate of an open server. */
final class GatedServices {

  private GatedServices() {}

  static <B extends ServerBuilder<B>> B add(B server, BindableService service) {
    Gate gate =
        new Gate(
            ServerSecurity.NONE,
            new InFlightCalls(Integer.MAX_VALUE),
            new CallAdmitter(
                new AdmissionControl(),
                new SimpleMeterRegistry(),
                "test",
                CompletableFuture::completedFuture),
            InstantSource.system());
    new GrpcJavaCodec(gate, Runnable::run)
        .addTo(server, new MethodTable(request -> false).add(service.bindService()));
    return server;
  }
}
