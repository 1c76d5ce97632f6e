package org.tallyring.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StandaloneAddressTest {

  @Test
  void aSingleAddressServesRemoteAndLocalClients() {
    StandaloneAddress address = StandaloneAddress.listeningOn("10.0.0.5");

    assertThat(address.withoutMachineName().advertised()).isEqualTo("10.0.0.5");
    assertThat(address.local(7070)).isEqualTo("10.0.0.5:7070");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.0.0.0", "::"})
  void allAddressesAreNeverAdvertised(String all) {
    StandaloneAddress address = StandaloneAddress.listeningOn(all);

    assertThat(address.advertised()).isNotEqualTo(all);
    assertThat(address.local(7070)).isEqualTo("127.0.0.1:7070");
    assertThat(address.withoutMachineName()).isEqualTo(new StandaloneAddress(all, "127.0.0.1"));
  }
}
