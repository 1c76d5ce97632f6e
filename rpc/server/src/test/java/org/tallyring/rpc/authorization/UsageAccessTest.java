package org.tallyring.rpc.authorization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.GetUsageRequest;

final class UsageAccessTest {

  private static List<String> permitted(String grants, String... names) {
    GetUsageRequest request = GetUsageRequest.newBuilder().addAllNamespaces(List.of(names)).build();
    return UsageAccess.permitted(caller(grants), request).getNamespacesList();
  }

  private static Caller caller(String grants) {
    return new Caller("ann", Grant.parse("", grants), Instant.MAX);
  }

  @Test
  void aTenantIsLimitedToTheNamespacesThatItMayRead() {
    assertThat(permitted("read:a,admin:b,write:c,write:*")).containsExactly("a", "b");
    assertThat(permitted("read:a,admin:b", "b")).containsExactly("b");
    assertThat(permitted("admin:a,read:*")).isEmpty();
    assertThatThrownBy(() -> permitted("read:a", "a", "b")).hasMessageContaining("read:b");
    assertThatThrownBy(() -> permitted("write:a")).hasMessageContaining("read:*");
  }

  @Test
  void onlyPeersReadSingleShards() {
    GetUsageRequest local = GetUsageRequest.newBuilder().setLocalOnly(true).build();

    assertThatThrownBy(() -> UsageAccess.permitted(caller("read:a"), local))
        .hasMessageContaining("lacks the role peer");
  }
}
