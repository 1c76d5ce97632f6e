package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SecurityConfigTest {

  private static final String KEYS = "auth.jwks=file:/etc/tallyring/jwks.json";

  private static ConfigSources flags(String... flags) {
    return new ConfigSources(null, List.of(flags), Map.of());
  }

  @Test
  void jwtsNeedAnAudience() {
    String message = "auth.audience: none (expected: the aud claim";

    assertThatThrownBy(() -> ShardConfig.read(flags(KEYS))).hasMessageContaining(message);
    assertThatThrownBy(() -> AggregatorRoleConfig.read(flags(KEYS))).hasMessageContaining(message);
    assertThat(ShardConfig.read(flags(KEYS, "auth.audience=counting")).security().auth().signed())
        .hasFieldOrPropertyWithValue("audience", "counting");
  }
}
