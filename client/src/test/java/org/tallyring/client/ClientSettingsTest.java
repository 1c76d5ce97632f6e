package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ClientSettingsTest {

  private final ClientSettings settings = new ClientSettings();

  @Test
  void aUrlHasTheDefaultPortOfItsScheme() {
    settings.setServers(List.of("http://a/tally/, http://[::1]:7070", "dns://10.0.0.2/b:7070"));

    assertThat(settings.servers).containsExactly("a:80", "[::1]:7070", "dns://10.0.0.2/b:7070");
    assertThat(settings.credentials().isEncrypted()).isFalse();
  }

  @Test
  void anHttpsUrlTurnsTlsOn() {
    settings.setServers(List.of("https://a", "b:7070"));

    assertThat(settings.servers).containsExactly("a:443", "b:7070");
    assertThat(settings.credentials().isEncrypted()).isTrue();
  }

  @Test
  void anHttpUrlConflictsWithTls() {
    settings.setServers(List.of("http://a:7070"));
    settings.useTls = true;

    assertThatThrownBy(settings::credentials).hasMessageContaining("because TLS is configured");
  }
}
