package org.tallyring.systemtests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import org.tallyring.systemtests.process.TallyProcess;

/** Rolls back or damages the data of a bookie and, in a node, of its ZooKeeper server. */
public final class MachineDisk {

  private final ProcessCluster cluster;
  private final String bookie;
  private final List<Path> directories = new ArrayList<>();

  public MachineDisk(ProcessCluster cluster, String bookie) {
    this.cluster = cluster;
    this.bookie = bookie;
    directories.add(Path.of(cluster.dataOf(bookie)));
    if (cluster.isOfNodes()) {
      directories.add(Path.of(cluster.dataOf(bookie.replace("bookie", "zookeeper"))));
    }
  }

  /** Copies the data while its process is frozen, as the snapshot of a VM does. */
  public Path copy() {
    cluster.role(bookie).pause();
    try {
      Path copy =
          Files.createTempDirectory(
              Files.createDirectories(Path.of(cluster.dataOf("copies"))), bookie);
      for (int i = 0; i < directories.size(); i++) {
        FileUtils.copyDirectory(directories.get(i).toFile(), copy.resolve("" + i).toFile());
      }
      return copy;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      cluster.role(bookie).resume();
    }
  }

  /** Takes the data away from the ended process, until {@link #rollBack} gets the result. */
  private Path unmount() {
    try {
      Path volume =
          Files.createTempDirectory(
              Files.createDirectories(Path.of(cluster.dataOf("copies"))), bookie);
      for (int i = 0; i < directories.size(); i++) {
        FileUtils.moveDirectory(directories.get(i).toFile(), volume.resolve("" + i).toFile());
      }
      return volume;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Starts this ended node without its volume, together with another one. Returns when it has been
   * killed again and has its volume back.
   */
  public void startUnmountedWith(String other) {
    String node = bookie.replace("bookie", "node");
    Path volume = unmount();
    cluster.restart(other);
    cluster.restart(node);
    TallyProcess empty = cluster.role(node);
    await(node + " to abstain or to exit")
        .atMost(Duration.ofMinutes(2))
        .until(() -> empty.stderr().contains("does not vote") || !empty.isAlive());
    empty.kill9();
    rollBack(volume);
    assertThat(empty.stderr()).doesNotContain("ZooKeeper's leader is");
  }

  /**
   * Lets the ended node start without its volume and fail. Returns the ZooKeeper files that it has
   * left there.
   */
  public List<Path> failUnmounted() throws IOException {
    String node = bookie.replace("bookie", "node");
    Path volume = unmount();
    cluster.restart(node);
    assertThat(cluster.role(node).awaitExit(Duration.ofMinutes(2))).isNotZero();
    List<Path> left = new ArrayList<>();
    for (Path directory : directories) {
      try (Stream<Path> files = Files.walk(directory)) {
        files.filter(file -> file.toString().contains("version-2")).forEach(left::add);
      }
    }
    rollBack(volume);
    return left;
  }

  /** Replaces the data of the ended process with a copy. */
  public void rollBack(Path copy) {
    try {
      for (int i = 0; i < directories.size(); i++) {
        FileUtils.deleteDirectory(directories.get(i).toFile());
        FileUtils.moveDirectory(copy.resolve("" + i).toFile(), directories.get(i).toFile());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes the data of the ended process. */
  public void erase() {
    try {
      for (Path directory : directories) {
        FileUtils.deleteDirectory(directory.toFile());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Truncates the newest journal and entry log of the ended bookie, after their headers. */
  public void cutOff(Random random) {
    damage(".txn", random, RandomAccessFile::setLength);
    damage(".log", random, RandomAccessFile::setLength);
  }

  /** Flips a byte of its newest entry log. In the journal, that may keep it from starting. */
  public void flipByte(Random random) {
    damage(
        ".log",
        random,
        (file, offset) -> {
          file.seek(offset);
          int value = file.read();
          file.seek(offset);
          file.write(~value);
        });
  }

  private interface Damage {
    void apply(RandomAccessFile file, long offset) throws IOException;
  }

  private void damage(String suffix, Random random, Damage damage) {
    int header = 1_024;
    double fraction = random.nextDouble();
    try (Stream<Path> files = Files.walk(directories.get(0))) {
      Path newest =
          files
              .filter(file -> file.toString().endsWith(suffix) && file.toFile().length() > header)
              .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
              .orElseThrow();
      byte[] content = Files.readAllBytes(newest);
      int used = content.length;
      while (used > header && content[used - 1] == 0) {
        used--;
      }
      try (RandomAccessFile file = new RandomAccessFile(newest.toFile(), "rw")) {
        damage.apply(file, header + (long) (fraction * (used - header)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
