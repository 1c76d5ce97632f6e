package org.tallyring.aggregator.server;

import com.linecorp.armeria.common.grpc.GrpcJsonMarshaller;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServiceDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates a service's gRPC JSON marshaller on first use. Creating all of them eagerly takes about
 * 17% of startup time, and few clients use JSON. Thread-safe.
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
