package org.tallyring.aggregator.server;

import com.linecorp.armeria.common.grpc.GrpcJsonMarshaller;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServiceDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a service as JSON, for who calls gRPC with it. What translates them is generated
 * at the first such call: for all services it takes a sixth of a start, and few callers use JSON.
 * Thread-safe.
 */
final class LazyJsonMarshaller implements GrpcJsonMarshaller {

  private final ServiceDescriptor service;
  private @Nullable GrpcJsonMarshaller marshaller;

  LazyJsonMarshaller(ServiceDescriptor service) {
    this.service = service;
  }

  @Override
  public <T> void serializeMessage(Marshaller<T> type, T message, OutputStream out)
      throws IOException {
    marshaller().serializeMessage(type, message, out);
  }

  @Override
  public <T> T deserializeMessage(Marshaller<T> type, InputStream in) throws IOException {
    return marshaller().deserializeMessage(type, in);
  }

  private synchronized GrpcJsonMarshaller marshaller() {
    if (marshaller == null) {
      marshaller = GrpcJsonMarshaller.of(service);
    }
    return marshaller;
  }
}
