package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.proto.v1.GetUsageResponse;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.systemtests.chaos.SmallDisk;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Prerequisites;

/** The steps of the tests that fill small disks. */
abstract class FullDiskScenario {

  static final Duration RECOVERY = Duration.ofMinutes(3);
  static final long FIVE_MB = 5_000_000;
  private static final String EVENTS = "/v1/namespaces/default/events";
  private static final String LAMP = "[{\"metric\":\"clicks\",\"key\":\"lamp\"}]";

  private final Processes processes;

  final List<SmallDisk> disks = new ArrayList<>();
  private final List<Runnable> kills = new ArrayList<>();
  private final Random random = new Random(1);

  /** The acknowledged increments of the key that every test reads. */
  private long lamps;

  FullDiskScenario(Processes processes) {
    this.processes = processes;
  }

  @AfterEach
  void unmount() throws IOException {
    kills.forEach(Runnable::run);
    Files.deleteIfExists(processes.directory().resolve("data"));
    disks.forEach(SmallDisk::close);
  }

  /** Also takes the space that garbage collection frees meanwhile. */
  void fillAll(ClusterApi api) {
    await("full disks to reject writes")
        .during(Duration.ofSeconds(4))
        .until(() -> {
          for (SmallDisk disk : disks) {
            disk.leaveFree(FIVE_MB);
          }
          return write(api).status() == 507;
        });
    awaitRejections(api);
  }

  SmallDisk mount(String size) {
    Optional<SmallDisk> mounted = SmallDisk.mount(size);
    Prerequisites.require(
        mounted.isPresent(), "mounting a file system needs Linux and its superuser");
    disks.add(mounted.get());
    return mounted.get();
  }

  Standalone standalone(SmallDisk disk, int ranges, int headBytes) throws IOException {
    Files.createSymbolicLink(processes.directory().resolve("data"), disk.directory());
    List<String> options = List.of("-Xmx768m", "-Dtally.history.head-bytes=" + headBytes);
    Standalone cluster = Standalone.start(processes, options, ranges);
    kills.add(() -> cluster.process().kill9());
    return cluster;
  }

  static void createBulk(ClusterApi api) {
    api.createNamespace(
        NamespaceDefinition.newBuilder()
            .setName("bulk")
            .addMetrics(MetricDefinition.newBuilder().setName("hits"))
            .addMetrics(MetricDefinition.newBuilder().setName("other")));
    await().ignoreExceptions().until(() -> !api.counts("bulk", "hits", List.of("k")).isEmpty());
  }

  static GetUsageResponse bulkUsage(ClusterApi api) {
    return api.admin().getUsage(GetUsageRequest.newBuilder().addNamespaces("bulk").build());
  }

  static void deleteBulk(ClusterApi api) {
    api.admin().deleteNamespace(DeleteNamespaceRequest.newBuilder().setName("bulk").build());
  }

  /** Writes a new key of 500 bytes per row, which only a deletion can free. */
  void load(ClusterApi api, int requests, int rows) {
    createBulk(api);
    for (int i = 0; i < requests; i++) {
      RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace("bulk");
      request.setRequestId(ByteString.copyFromUtf8("%016x".formatted(random.nextLong())));
      for (int row = 0; row < rows; row++) {
        String key = "k".repeat(484) + "%016x".formatted(random.nextLong());
        request.addIncrementsBuilder().setMetric("hits").setKey(ByteString.copyFromUtf8(key));
      }
      await("the request to be acknowledged")
          .pollDelay(Duration.ZERO)
          .ignoreExceptionsMatching(
              failure -> Errors.reasonOf(failure) != ErrorReason.ERROR_REASON_DISK_FULL)
          .untilAsserted(() -> api.counters().record(request.build()));
    }
  }

  /** Writes counts of past minutes until the disk is full. */
  void fillWithHistory(ClusterApi api) {
    while (true) {
      RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace("bulk");
      long minute = Instant.now().minusSeconds(60L * (90 + random.nextInt(1_200))).toEpochMilli();
      request.addIncrementsBuilder().setMetric("other").setKey(ByteString.copyFromUtf8("now"));
      for (int row = 0; row < 5_000; row++) {
        request
            .addIncrementsBuilder()
            .setMetric("hits")
            .setKey(ByteString.copyFromUtf8("k" + row))
            .setDelta(1 + random.nextLong(1L << 44))
            .setEventTimeMillis(minute);
      }
      try {
        api.counters().record(request.build());
      } catch (StatusRuntimeException rejected) {
        if (Errors.reasonOf(rejected) == ErrorReason.ERROR_REASON_DISK_FULL) {
          return;
        }
        assertThat(Errors.reasonOf(rejected)).isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
      }
    }
  }

  /** Retries with the same request id while the outcome is unknown. */
  RestResponse write(ClusterApi api) {
    UUID id = UUID.randomUUID();
    RestResponse response =
        await()
            .pollDelay(Duration.ZERO)
            .atMost(RECOVERY)
            .ignoreExceptions()
            .until(
                () -> api.post(EVENTS + "?partial=true", LAMP, id),
                last -> last.status() == 200 || last.status() == 507);
    lamps += response.status() == 200 ? 1 : 0;
    return response;
  }

  void awaitWrite(ClusterApi api) {
    await("writes to resume").atMost(RECOVERY).until(() -> write(api).status() == 200);
    assertCount(api);
  }

  void awaitRejections(ClusterApi api) {
    RestResponse rejected = await().until(() -> write(api), last -> last.status() == 507);
    assertThat(rejected.body().path("reason").asText()).isEqualTo("DISK_FULL");
    assertThat(rejected.body().at("/rows/0/reason").asText()).isEqualTo("DISK_FULL");
    assertThat(api.admin().getStatus(GetStatusRequest.getDefaultInstance()).getProblemsList())
        .map(StatusProblem::getCode)
        .contains("OUT_OF_DISK");
    assertCount(api);
  }

  void assertCount(ClusterApi api) {
    assertThat(api.counts("default", "clicks", List.of("lamp"))).containsEntry("lamp", lamps);
  }

  static long entryLogBytes(SmallDisk disk) {
    return FileUtils.listFiles(disk.directory().toFile(), new String[] {"log"}, true).stream()
        .mapToLong(File::length)
        .sum();
  }

  static long readOnlyBookies(ClusterApi api) {
    return api
        .admin()
        .listBookies(ListBookiesRequest.getDefaultInstance())
        .getBookiesList()
        .stream()
        .map(Bookie::getState)
        .filter(BookieState.BOOKIE_STATE_READ_ONLY::equals)
        .count();
  }
}
