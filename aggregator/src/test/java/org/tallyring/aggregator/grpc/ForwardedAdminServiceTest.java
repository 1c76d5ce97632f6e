package org.tallyring.aggregator.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.AdminServiceGrpc;

/** Checks what the aggregator derives from the declarations of the admin methods. */
final class ForwardedAdminServiceTest {

  @Test
  void cachesTheResponseOfEachDefinitionChange() {
    assertThat(methods(method -> ForwardedAdminService.storedDefinition(method) != null))
        .containsExactlyInAnyOrder(
            "AddLabel",
            "CreateMetric",
            "CreateNamespace",
            "DeleteMetric",
            "DeleteThreshold",
            "DeleteWebhook",
            "SetNamespaceLimits",
            "SetThreshold",
            "SetWebhook",
            "SwapMetric",
            "UpdateNamespace");
  }

  @Test
  void everyUnaryMethodCanFailOver() {
    assertThat(
            methods(method ->
                method.getType() == MethodDescriptor.MethodType.UNARY && !method.isIdempotent()))
        .isEmpty();
  }

  private static Stream<String> methods(Predicate<MethodDescriptor<?, ?>> filter) {
    return AdminServiceGrpc.getServiceDescriptor().getMethods().stream()
        .filter(filter)
        .map(MethodDescriptor::getBareMethodName);
  }
}
