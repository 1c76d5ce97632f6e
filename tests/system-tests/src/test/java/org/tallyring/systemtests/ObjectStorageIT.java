package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.storage.DirectoryStore;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.S3Location;
import org.tallyring.storage.S3Store;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.S3Server;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.proxy.FaultyS3Proxy;
import org.tallyring.systemtests.proxy.FaultyS3Proxy.Fault;
import org.tallyring.testkit.Tier;

/** Tests the S3 store, and the export to it, against a real server. */
@Tag(Tier.INTEGRATIONS)
final class ObjectStorageIT {

  /** Long enough for a renewal on a saturated machine. */
  private static final Duration TERM = Duration.ofSeconds(24);

  @RegisterExtension static final Processes processes = new Processes();

  private static S3Server s3;

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void start() throws IOException {
    s3 = S3Server.start(processes);
    cluster = Standalone.start(processes);
  }

  @AfterAll
  static void stop() {
    if (s3 != null) {
      s3.stop();
    }
  }

  private static S3Location location(String prefix, String endpoint) {
    return S3Location.parse("URL", "s3://" + S3Server.BUCKET + "/" + prefix, endpoint);
  }

  private static ObjectStore open(String prefix, String endpoint) {
    return S3Store.open(location(prefix, endpoint), note -> {});
  }

  private static byte[] random(int bytes) {
    byte[] content = new byte[bytes];
    new Random(bytes).nextBytes(content);
    return content;
  }

  @Test
  void listsMoreThanOnePageAndOnlyItsPrefix() throws IOException {
    Map<String, Long> written = new TreeMap<>();
    try (ObjectStore store = open("paged", s3.endpoint());
        ObjectStore neighbor = open("paged-too", s3.endpoint())) {
      store.lock();
      neighbor.lock();
      neighbor.write("other", random(1));
      for (int i = 0; i < 1_050; i++) {
        store.write("d" + i % 3 + "/" + i, random(i % 7));
        written.put("d" + i % 3 + "/" + i, (long) (i % 7));
      }

      assertThat(store.list("")).isEqualTo(written);
      assertThat(store.list("d1/")).hasSize(350);
      assertThat(store.read("absent")).isEmpty();
    }
  }

  @Test
  void createsAnObjectAgainOnlyWithTheSameContent() throws IOException {
    try (ObjectStore store = open("created", s3.endpoint())) {
      store.lock();
      store.create("commit", random(5));
      store.create("commit", random(5));

      assertThatThrownBy(() -> store.create("commit", random(6))).hasMessageContaining("412");
      assertThat(store.read("commit")).get().isEqualTo(random(5));
    }
  }

  @Test
  void retriesThrottledAndInterruptedRequests() throws IOException {
    Map<String, AtomicInteger> attempts = new ConcurrentHashMap<>();
    Function<String, Fault> faults =
        request ->
            !request.contains("/faulty/f")
                ? Fault.NONE
                : switch (attempts
                    .computeIfAbsent(request, first -> new AtomicInteger())
                    .incrementAndGet()) {
                  case 1 -> Fault.THROTTLE;
                  case 2 -> request.startsWith("GET") ? Fault.CUT_DOWNLOAD : Fault.CUT_UPLOAD;
                  default -> Fault.NONE;
                };
    byte[] small = random(100_000);
    byte[] inParts = random(17 << 20);
    try (FaultyS3Proxy proxy = new FaultyS3Proxy(s3.port(), faults);
        ObjectStore store = open("faulty", proxy.endpoint())) {
      store.lock();
      store.write("f1", small);
      Files.write(store.scratchFile(), inParts);
      store.commit("f2");

      assertThat(store.read("f1")).get().isEqualTo(small);
      assertThat(store.localCopy("f2")).hasBinaryContent(inParts);
      assertThat(store.readEnd("f1", 8))
          .isEqualTo(Arrays.copyOfRange(small, small.length - 8, small.length));
      assertThat(proxy.injected())
          .containsOnly(Fault.THROTTLE, Fault.CUT_UPLOAD, Fault.CUT_DOWNLOAD);
    }
  }

  @Test
  void aLockExcludesOthersUntilItsHolderStopsRenewingIt() throws IOException {
    AtomicBoolean reachable = new AtomicBoolean(true);
    List<String> notes = new ArrayList<>();
    CompletableFuture<Fault> stall = new CompletableFuture<>();
    Function<String, Fault> faults =
        request ->
            request.contains("/stalled")
                ? stall.join()
                : reachable.get() ? Fault.NONE : Fault.THROTTLE;
    try (FaultyS3Proxy proxy = new FaultyS3Proxy(s3.port(), faults);
        ObjectStore holder = S3Store.open(location("locked", proxy.endpoint()), TERM, notes::add);
        ObjectStore rival = S3Store.open(location("locked", s3.endpoint()), TERM, notes::add)) {
      holder.lock();
      assertThatThrownBy(rival::lock).isInstanceOf(ObjectStore.LockedException.class);

      CompletableFuture<Throwable> stalledWrite =
          CompletableFuture.supplyAsync(
              () -> catchThrowable(() -> holder.write("stalled", random(1))));
      reachable.set(false);
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInSameThread()
          .ignoreExceptionsInstanceOf(ObjectStore.LockedException.class)
          .untilAsserted(rival::lock);
      stall.complete(Fault.NONE);

      assertThat(stalledWrite.join()).hasMessageContaining("the lock has expired");
      assertThatThrownBy(() -> holder.delete("file")).hasMessageContaining("the lock has expired");
      assertThat(notes).isNotEmpty().allMatch(note -> note.contains("is locked; waiting"));
    }
  }

  @Test
  void aBackupRewritesTheBlocksWithAFlippedBit() throws IOException {
    String location = "s3://backups/flipped --endpoint " + s3.endpoint();
    Tally tally = cluster.tally();
    tally.succeed("record oak-desk");
    String first = tally.succeed("backup --output tsv --to " + location).lastLine();
    String restore = "--replace --namespace default " + location;
    String restoreFirst = restore + " --backup " + first.split("\t", -1)[3];
    try (ObjectStore store = open("flipped", s3.endpoint())) {
      store.lock();
      for (String block : store.list("blocks/").keySet()) {
        byte[] content = store.read(block).orElseThrow();
        content[content.length / 2] ^= 1;
        store.write(block, content);
      }
    }
    assertThat(tally.run("restore", restore.split(" ")).stderr()).contains("is damaged");

    assertThat(tally.succeed("backup --to " + location).stderr()).contains("is damaged");

    tally.succeed("restore " + restore);
    tally.succeed("restore " + restoreFirst);
    assertThat(tally.succeed("count oak-desk --window all --output tsv").lines())
        .containsExactly("oak-desk\t1");
  }

  @Test
  void exportsTheSameFilesAsToADirectoryAndResumes() throws IOException {
    Path rows =
        Files.writeString(
            processes.directory().resolve("rows.csv"),
            "key,time,price\na,2026-01-01T00:10:00Z,1.5\nb,2026-01-01T01:10:00Z,2\na,2026-01-01T02:10:00Z,3\n");
    Path local = processes.directory().resolve("lake");
    try (ObjectStore store = open("lake", s3.endpoint())) {
      Tally tally = cluster.tally();
      tally.run(
          "namespace",
          "create",
          "shop",
          "--metrics",
          "orders",
          "--retention",
          "hour=10000d,day=10000d");
      assertThat(
              tally
                  .replay(rows, "shop", "--key key --time time --metric orders".split(" "))
                  .exitCode())
          .isZero();
      assertThat(
              tally
                  .replay(
                      rows,
                      "shop",
                      "--key key --time time --metric revenue --delta price".split(" "))
                  .exitCode())
          .isZero();

      // The second metric has decimals, so the files of the first are converted.
      for (String metric : List.of("orders", "revenue", "revenue")) {
        String options =
            "--namespace shop --format parquet --start 2026-01-01 --end 2026-01-02 --metric "
                + metric
                + " --to ";
        Tally.Outcome expected = tally.run("export", (options + local).split(" "));
        Tally.Outcome actual =
            tally.run(
                "export", (options + "s3://backups/lake --endpoint " + s3.endpoint()).split(" "));
        assertThat(actual.exitCode()).as(actual.stderr()).isZero();
        assertThat(actual.stdout()).isEqualTo(expected.stdout());
      }

      assertThat(store.list(""))
          .hasSize(7)
          .containsOnlyKeys(new DirectoryStore(local).list("").keySet());
      for (String name : store.list("").keySet()) {
        assertThat(store.localCopy(name)).hasSize(Files.size(local.resolve(name)));
      }
      String archive = "s3://backups/events --endpoint " + s3.endpoint();
      tally.run("export", ("--events --namespace shop --to " + archive).split(" "));
      Tally.Outcome replay =
          tally.run("replay", ("--create --namespace recount " + archive).split(" "));
      assertThat(replay.exitCode()).as(replay.stderr()).isZero();
      assertThat(
              tally
                  .run("count", "a --namespace recount --metric orders --output tsv".split(" "))
                  .stdout())
          .startsWith("a\t2");

      var exported = store.list("");
      tally.succeed("namespace delete shop");
      tally.succeed("namespace create shop --metrics orders");
      String export = "--namespace shop --format parquet --to s3://backups/lake --endpoint ";
      assertThat(tally.run("export", (export + s3.endpoint()).split(" ")).stderr())
          .contains("add --replace");
      assertThat(store.list("")).isEqualTo(exported);

      Tally.Outcome invalid =
          tally.run("backup", "--to", "s3://missing/x", "--endpoint", "ftp://user:hidden@host");
      assertThat(invalid.exitCode()).isEqualTo(2);
      assertThat(invalid.stderr()).doesNotContain("hidden");
    }
  }
}
