package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.CertifiedEnsemble;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.PreviousRelease;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/**
 * Enables TLS between three ZooKeeper servers of an earlier release, which use TLS only for
 * clients, by the rolling restarts in docs/guides/security.md.
 */
@Tag(Tier.CLUSTERS)
final class EnsembleUpgradeIT {

  private static final String NODE = "/written";

  @RegisterExtension static final Processes processes = new Processes();

  private final AtomicLong written = new AtomicLong();
  private final AtomicBoolean stopped = new AtomicBoolean();

  @Test
  void keepsAQuorumWhileTlsIsRolledOut() throws Exception {
    Path jar = PreviousRelease.jar(processes);
    CertifiedEnsemble ensemble = new CertifiedEnsemble(processes);
    ensemble.numbers().forEach(number -> ensemble.startEarlier(number, jar));
    ensemble.numbers().forEach(ensemble::awaitReady);
    try (CuratorFramework client =
        CuratorFrameworkFactory.newClient(ensemble.connectString(), new RetryForever(50))) {
      client.start();
      client.create().forPath(NODE, data(0));
      CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> write(client));

      for (String tlsMode : new String[] {"optional", "required"}) {
        for (int number : ensemble.numbers()) {
          ensemble.stop(number);
          awaitWritten("without server " + number + ", which becomes " + tlsMode);
          ensemble.start(number, "tls.servers=" + tlsMode);
          ensemble.awaitReady(number);
          awaitWritten("with server " + number + ", which is " + tlsMode);
        }
      }
      stopped.set(true);
      writer.join();
      client.sync().forPath(NODE);
      assertThat(ByteBuffer.wrap(client.getData().forPath(NODE)).getLong())
          .isEqualTo(written.get());
    }
  }

  private static byte[] data(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }

  private void write(CuratorFramework client) {
    try {
      while (!stopped.get()) {
        client.setData().forPath(NODE, data(written.get() + 1));
        written.incrementAndGet();
      }
    } catch (Exception e) {
      throw new IllegalStateException("writes ended after " + written, e);
    }
  }

  private void awaitWritten(String when) {
    long before = written.get();
    long start = System.nanoTime();
    await("writes " + when)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> written.get() > before + 1);
    Figures.print("written after %d ms %s", (System.nanoTime() - start) / 1_000_000, when);
  }
}
