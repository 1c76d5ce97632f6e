package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.cli.FakeBackupSource.Cluster;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.proto.internal.v1.BackupManifest;
import org.tallyring.proto.internal.v1.SnapshotHead;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.storage.DirectoryStore;

/** Tests what incremental backups reuse and delete, also when clusters share a location. */
final class IncrementalBackupTest {

  private static final Cluster A = new Cluster("a", 1, 5, "delta 2");
  private static final Cluster B = new Cluster("b", 2, 5, "delta 3");
  private static final Cluster OLD_A = new Cluster("", 1, 0, "delta 2");
  private static final Cluster OLD_B = new Cluster("", 2, 0, "delta 3");

  @TempDir private Path directory;
  @AutoClose private FakeBackupSource source;

  @BeforeEach
  void start() throws IOException {
    source = new FakeBackupSource();
  }

  private Shell.Outcome run(String command) {
    return new Shell()
        .run(
            Stream.concat(
                    Stream.of(command.split(" +")), Stream.of(directory.toString(), "--output=tsv"))
                .toArray(String[]::new));
  }

  private List<String> column(int index, String command) {
    Shell.Outcome outcome = run(command);
    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    return outcome.outLines().stream().map(line -> line.split("\t", -1)[index]).toList();
  }

  private String backUp(Cluster cluster, String... options) {
    source.cluster = cluster;
    return column(
            3,
            "backup --incremental --server %s %s --to"
                .formatted(source.address(), String.join(" ", options)))
        .get(0);
  }

  private List<Integer> filesSent(Cluster... clusters) {
    return Stream.of(clusters)
        .map(cluster -> {
          backUp(cluster);
          return source.filesSent.getAndSet(0);
        })
        .toList();
  }

  private List<String> intactBackups() {
    return column(0, "backups check");
  }

  private Path firstBlock() throws IOException {
    return directory.resolve(new DirectoryStore(directory).list("blocks/").firstKey());
  }

  @Test
  void aClusterReusesOnlyItsOwnFiles() {
    Cluster copyOfA = new Cluster("a", 1, 6, "delta 4");

    assertThat(filesSent(A, B, A, B, copyOfA)).containsExactly(1, 1, 0, 0, 1);
  }

  @Test
  void namespacesMayChangeOrBeDeletedAfterTheyWereListed() {
    source.cluster = A;
    source.revision = 1;
    source.deleted = List.of(NamespaceDefinition.newBuilder().setName("closed").build());

    assertThat(column(0, "backup --incremental --server " + source.address() + " --to"))
        .containsExactly("default");
    assertThat(intactBackups()).hasSize(1);
  }

  /** A shard of 0.10.0 stores a declaration of attributes in a cluster of format 10. */
  @Test
  void aBackupHasTheStorageFormatOfItsRanges() throws IOException {
    source.attributes = List.of("category");
    for (int format : List.of(10, 11)) {
      ByteString.Output head = ByteString.newOutput();
      SnapshotPiece.newBuilder()
          .setHead(SnapshotHead.newBuilder().setFormat(format))
          .build()
          .writeDelimitedTo(head);
      source.state = head.toByteString();

      byte[] stored = Files.readAllBytes(directory.resolve("backups/" + backUp(A)));

      // The manifest follows its SHA-256.
      BackupManifest manifest = BackupManifest.parseFrom(ByteString.copyFrom(stored).substring(32));
      assertThat(manifest.getStorageFormat()).isEqualTo(format);
    }
  }

  @Test
  void filesOfOlderShardsAreNeverReused() {
    Cluster partlyUpgraded = new Cluster("a", 1, 0, "delta 2");

    assertThat(filesSent(OLD_A, OLD_B, OLD_B, partlyUpgraded, partlyUpgraded)).containsOnly(1);
  }

  @Test
  void aBackupPrunesOnlyThoseOfItsCluster() {
    List<String> others = List.of(backUp(OLD_A), backUp(OLD_A), backUp(A), backUp(A));
    backUp(OLD_B);
    String beforeUpgrade = backUp(OLD_B, "--keep 1");
    backUp(B);
    String newest = backUp(B, "--keep 1");

    assertThat(intactBackups())
        .isEqualTo(Stream.concat(others.stream(), Stream.of(beforeUpgrade, newest)).toList());
  }

  @Test
  void pruningCountsPerClusterUnlessToldOtherwise() throws IOException {
    List<String> ids = Stream.of(OLD_A, OLD_A, A, A, B, B).map(this::backUp).toList();
    String legacy = "legacy-0000000000000001";

    assertThat(column(4, "backups list")).containsExactly(legacy, legacy, "a", "a", "b", "b");
    for (String invalid : List.of("1 --cluster c", "0", "-1 --cluster a", "0 --cluster b")) {
      assertThat(run("backups prune --keep " + invalid).exitCode()).as(invalid).isEqualTo(2);
    }
    assertThat(column(0, "backups prune --keep 1 --cluster a")).containsExactly(ids.get(2));
    assertThat(column(0, "backups prune --keep 1")).containsExactly(ids.get(0), ids.get(4));
    assertThat(column(0, "backups prune --keep 0 --cluster " + legacy)).containsExactly(ids.get(1));
    assertThat(column(0, "backups prune --keep 0 --cluster a")).containsExactly(ids.get(3));
    assertThat(intactBackups()).containsExactly(ids.get(5));
    assertThat(new DirectoryStore(directory).list("")).as("a manifest and a block").hasSize(2);
  }

  @Test
  void releasedBackupsArePrunedOnlyExplicitly() throws IOException {
    PathUtils.copyDirectory(Path.of("src/test/resources/backups-0.4.0"), directory);
    List<String> released = intactBackups();
    String legacy = column(4, "backups list").get(0);
    String own = backUp(A, "--keep 1");

    assertThat(column(0, "backups prune --keep 1")).containsExactly(released.get(0));
    assertThat(intactBackups()).containsExactly(released.get(1), own);
    assertThat(column(0, "backups prune --keep 0 --cluster " + legacy))
        .containsExactly(released.get(1));
    assertThat(new DirectoryStore(directory).list("")).as("a manifest and a block").hasSize(2);
  }

  @Test
  void restoreMakesTheOperatorChooseAmongClusters() {
    backUp(A);
    String ofA = backUp(A);
    String restore = "restore --server " + source.address();
    assertThat(run(restore).err()).doesNotContain("clusters");
    String ofB = backUp(B);

    Shell.Outcome undecided = run(restore);

    assertThat(undecided.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(undecided.err())
        .contains("has backups of 2 clusters", ofA + " (cluster a, 3 keys)", ofB + " (cluster b,")
        .doesNotContain("checking backup");
    assertThat(run(restore + " --backup " + ofA).err()).contains("checking backup " + ofA);
  }

  @Test
  void restoreMakesTheOperatorChooseIfAManifestIsDamaged() throws IOException {
    Files.write(directory.resolve("backups/" + backUp(A)), new byte[1]);
    backUp(B);

    assertThat(run("restore --server " + source.address()).err())
        .contains("Select one with --backup")
        .doesNotContain("checking backup");
  }

  private static void flipLastBit(Path block) throws IOException {
    byte[] bytes = Files.readAllBytes(block);
    bytes[bytes.length - 1] ^= 1;
    Files.write(block, bytes);
  }

  @Test
  void aBlockWithAFlippedBitIsRepairedForAllBackups() throws IOException {
    // The second cluster has no backup yet, but the same content.
    for (Cluster next : List.of(A, new Cluster("b", 2, 5, A.history()))) {
      String earlier = backUp(A);
      flipLastBit(firstBlock());
      source.cluster = next;

      Shell.Outcome backup = run("backup --server " + source.address() + " --to");

      assertThat(intactBackups()).contains(earlier);
      assertThat(backup.err()).containsOnlyOnce(firstBlock() + " is damaged");
      assertThat(backup.exitCode()).isEqualTo(ExitCode.DONE);
    }
  }

  @Test
  void aBackupWithAFlippedBitDoesNotReplaceAnIntactOne() throws IOException {
    backUp(A);
    Path block = firstBlock();
    backUp(new Cluster("a", 1, 6, "other"));
    backUp(A);
    flipLastBit(block);

    assertThat(run("backups prune --keep 1").err()).contains(block + " is damaged");
    assertThat(column(0, "backups list")).hasSize(3);
  }

  @Test
  void aTruncatedBlockIsWrittenAgain() throws IOException {
    backUp(A);
    byte[] whole = Files.readAllBytes(firstBlock());
    for (int length : new int[] {0, 1, whole.length - 1, whole.length + 1}) {
      Files.write(firstBlock(), Arrays.copyOf(whole, length));
      assertThat(run("backups check").exitCode()).isEqualTo(ExitCode.FAILED);

      String id = backUp(A);

      assertThat(intactBackups()).endsWith(id);
    }
  }

  @Test
  void aTruncatedBackupDoesNotReplaceAnIntactOne() throws IOException {
    backUp(A);
    Path block = firstBlock();
    backUp(new Cluster("a", 1, 6, "other"));
    backUp(A);
    Files.write(block, new byte[1]);

    assertThat(run("backups prune --keep 1").err()).contains(block + " is damaged");
    assertThat(column(0, "backups list")).hasSize(3);
  }

  @Test
  void aDamagedManifestStopsPruningButNotBackups() throws IOException {
    Path manifest = Files.write(directory.resolve("backups/" + backUp(A)), new byte[1]);
    backUp(B);

    assertThat(run("backups prune --keep 1").err()).contains(manifest + " is damaged", "delete");
    assertThat(new DirectoryStore(directory).list("")).hasSize(4);
  }
}
