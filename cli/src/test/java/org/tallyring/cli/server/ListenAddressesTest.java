package org.tallyring.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ListenAddressesTest {

  private static final Map<String, String> HOSTS =
      Map.of("localhost", "127.0.0.1", "own", "127.0.1.1", "other", "10.0.0.2");

  private final List<String> notes = new ArrayList<>();

  private static Optional<InetAddress> resolve(String host) {
    return Optional.of(HOSTS.getOrDefault(host, host))
        .filter(InetAddresses::isInetAddress)
        .map(InetAddresses::forString);
  }

  private ListenAddresses addresses(String peers, boolean secured) {
    return new ListenAddresses(
        "node.listen",
        List.of(("own " + peers).split(" ")),
        secured,
        notes::add,
        ListenAddressesTest::resolve);
  }

  @ParameterizedTest
  @CsvSource({
    "own,       ,          other,     true,  0.0.0.0,   listens on all addresses",
    "own,       ,          unknown,   true,  0.0.0.0,   listens on all addresses",
    "own,       ,          other,     false, own,       set node.listen = 0.0.0.0",
    "own,       ,          own,       true,  own,",
    "own,       ,  localhost unknown, true,  own,",
    "own,       0.0.0.0,   other,     false, 0.0.0.0,",
    "own,       127.0.1.1, other,     true,  127.0.1.1,",
    "localhost, ,          other,     true,  localhost,",
    "127.0.1.1, ,          other,     true,  127.0.1.1,",
    "other,     ,          other,     true,  other,",
    "other,     10.1.1.1,  other,     false, 10.1.1.1,",
  })
  void onlyASecuredServerWithRemotePeersLeavesALoopbackAlias(
      String host,
      @Nullable String listen,
      String peers,
      boolean secured,
      String expected,
      @Nullable String note) {
    ListenAddresses addresses = addresses(peers, secured);

    for (int server = 0; server < 2; server++) {
      assertThat(addresses.of(host, Optional.ofNullable(listen))).isEqualTo(expected);
    }
    assertThat(notes).hasSize(note == null ? 0 : 1).allSatisfy(n -> assertThat(n).contains(note));
  }

  @Test
  void rejectsAnAddressAtWhichTheNodeCannotReachItself() {
    assertThatThrownBy(() -> addresses("other", true).of("own", Optional.of("10.0.0.1")))
        .hasMessage(
            "own resolves to 127.0.1.1 on this machine, so its own servers cannot reach node.listen = 10.0.0.1. Map own to that address in /etc/hosts, or listen on 0.0.0.0");
  }
}
