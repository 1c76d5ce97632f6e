package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.node.zookeeper.QuorumTls;

/** Tests the TLS and login settings for ZooKeeper and bookies. */
final class StorageTlsTest {

  private static final List<String> FILES =
      List.of("tls.cert=server.pem", "tls.key=server.key", "tls.ca=ca.pem");

  @TempDir Path directory;

  private static ConfigSources flags(String... flags) {
    return new ConfigSources(null, List.of(flags), Map.of());
  }

  private static ConfigSources filesAnd(String flag) {
    return flags(FILES.get(0), FILES.get(1), FILES.get(2), flag);
  }

  @Test
  void shardUsesStorageTlsOnlyIfEnabled() {
    assertThat(ShardConfig.read(filesAnd("tls.storage=false")).storageTls()).isNull();
    assertThat(ShardConfig.read(filesAnd("tls.storage=true")).storageTls())
        .isEqualTo(
            new StorageTls(Path.of("server.pem"), Path.of("server.key"), Path.of("ca.pem"), false));
  }

  @Test
  void serverRequiresTlsUnlessItIsOptional() {
    assertThat(BookieConfig.read(flags()).tls()).isNull();
    assertThat(BookieConfig.read(filesAnd("tls.optional=false")).tls())
        .matches(tls -> !tls.allowsPlaintext());
    assertThat(ZooKeeperConfig.read(filesAnd("tls.optional=true")).tls())
        .matches(StorageTls::allowsPlaintext);
  }

  @Test
  void quorumTlsIsOffUnlessEnabled() {
    assertThat(ZooKeeperConfig.read(filesAnd("tls.optional=false")).quorumTls())
        .isEqualTo(QuorumTls.PLAIN);
    assertThat(ZooKeeperConfig.read(filesAnd("tls.servers=optional")).quorumTls())
        .isEqualTo(QuorumTls.OPTIONAL);
    assertThat(ZooKeeperConfig.read(filesAnd("tls.servers=required")).quorumTls())
        .isEqualTo(QuorumTls.REQUIRED);
  }

  @Test
  void rejectsIncompleteOrInvalidTlsSettings() {
    assertThatThrownBy(() -> BookieConfig.read(flags(FILES.get(0), FILES.get(1))))
        .hasMessageStartingWith(
            "tls.ca: none (expected: a file, because tls.cert, tls.key and tls.ca");
    assertThatThrownBy(() -> ZooKeeperConfig.read(flags("tls.optional=true")))
        .hasMessageStartingWith("tls.optional: true (expected: with tls.cert");
    assertThatThrownBy(() -> ZooKeeperConfig.read(flags("tls.servers=required", "tls.optional=1")))
        .hasMessage(
            "tls.optional: 1 (expected: true or false) from --set; tls.servers: required (expected:"
                + " with tls.cert, tls.key and tls.ca) from --set");
    assertThatThrownBy(() -> ZooKeeperConfig.read(filesAnd("tls.servers=true")))
        .hasMessage("tls.servers: true (expected: one of plain, optional, required) from --set");
    assertThatThrownBy(() -> ShardConfig.read(flags("tls.storage=true")))
        .hasMessageStartingWith("tls.cert: none (expected: a file");
    assertThatThrownBy(() -> ShardConfig.read(flags("tls.storage=yes")))
        .hasMessageStartingWith("tls.storage: yes (expected: true or false)");
  }

  @Test
  void loginFileMustContainANameAndAPassword() throws IOException {
    Path file = directory.resolve("login");
    ConfigSources sources = flags("zookeeper.login=" + file);
    for (String wrong : List.of("", "secret", "name:", ":secret", "name: secret")) {
      Files.writeString(file, wrong);
      assertThatThrownBy(() -> ShardConfig.read(sources))
          .as(wrong)
          .hasMessageStartingWith("zookeeper.login: " + file + " (expected: a file with NAME:PASS");
    }
    Files.writeString(file, "shards:se:cret\n");
    assertThat(ShardConfig.read(sources).zookeeperLogin()).isEqualTo("shards:se:cret");
    Files.delete(file);
    assertThatThrownBy(() -> ShardConfig.read(sources)).hasMessageStartingWith("zookeeper.login");
  }
}
