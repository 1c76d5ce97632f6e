package org.tallyring.systemtests.driver;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.transport.credential.Credentials;

/** A channel with the service config of the API's jar, as the gRPC guide builds it. Thread-safe. */
public final class PlainChannel extends Channel implements AutoCloseable {

  private final ManagedChannel channel;
  private final AtomicInteger retries = new AtomicInteger();

  public PlainChannel(String address, Credentials credentials) throws IOException {
    channel =
        Grpc.newChannelBuilder(address, credentials.forChannel())
            // The name in the servers' certificate, also behind a load balancer.
            .overrideAuthority("127.0.0.1")
            .defaultServiceConfig(serviceConfig())
            .build();
  }

  private static Map<String, ?> serviceConfig() throws IOException {
    // gRPC accepts no other type of number.
    JsonDeserializer<Double> doubles =
        new JsonDeserializer<>() {
          @Override
          public Double deserialize(JsonParser json, DeserializationContext context)
              throws IOException {
            return json.getDoubleValue();
          }
        };
    try (InputStream file =
        RecordRequest.class.getResourceAsStream("/org/tallyring/proto/grpc_service_config.json")) {
      return new JsonMapper()
          .registerModule(new SimpleModule().addDeserializer(Number.class, doubles))
          .readValue(file, new TypeReference<Map<String, Object>>() {});
    }
  }

  /** The number of attempts that the retry policy has added to all calls. */
  public int retries() {
    return retries.get();
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return channel.newCall(
        method,
        options.withStreamTracerFactory(
            new ClientStreamTracer.Factory() {
              @Override
              public ClientStreamTracer newClientStreamTracer(
                  ClientStreamTracer.StreamInfo attempt, Metadata headers) {
                retries.addAndGet(attempt.getPreviousAttempts() > 0 ? 1 : 0);
                return new ClientStreamTracer() {};
              }
            }));
  }

  @Override
  public String authority() {
    return channel.authority();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
