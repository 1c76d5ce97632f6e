package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor.Marshaller;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;

final class LazyJsonMarshallerTest {

  private static final Marshaller<GetTopKRequest> TYPE =
      TopKServiceGrpc.getGetTopKMethod().getRequestMarshaller();

  @Test
  void roundTripsAMessageThroughJson() throws IOException {
    LazyJsonMarshaller json = new LazyJsonMarshaller(TopKServiceGrpc.getServiceDescriptor());
    GetTopKRequest message = GetTopKRequest.newBuilder().setMetric("clicks").setK(2).build();
    ByteArrayOutputStream out = new ByteArrayOutputStream();

    json.serializeMessage(TYPE, message, out);

    assertThat(out.toString(StandardCharsets.UTF_8)).isEqualTo("{\"metric\":\"clicks\",\"k\":2}");
    assertThat(json.deserializeMessage(TYPE, new ByteArrayInputStream(out.toByteArray())))
        .isEqualTo(message);
  }
}
