package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.client.Increment;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.connection.ServerConnection;
import org.tallyring.connection.Timeouts;
import org.tallyring.files.MessageReader;
import org.tallyring.files.NewMetrics;
import org.tallyring.files.Rejections;
import org.tallyring.files.ReplayPlan;
import org.tallyring.files.ReplayTarget;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.MappingOptions;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;

/** Tests {@code replay} through the client library, against a fake cluster. */
final class ReplayTest {

  /** A fixed date would age, until an import notes that its hours expire. */
  private final LocalDate yesterday = LocalDate.now(ZoneOffset.UTC).minusDays(1);

  @TempDir Path directory;

  @AutoClose private final FakeCluster cluster = FakeCluster.start();
  private final Shell shell = new Shell();

  @Test
  void importsAGzipFileAndCreatesMetricsOnDemand() throws IOException {
    Path file = directory.resolve("events.csv.gz");
    Files.write(
        file,
        gzip(
            "at,what,item,by\n"
                + "2012-07-04T07:00:00Z,VIEW,a,x\n"
                + "2012-07-04T07:00:01Z,COMMENT CREATED,a,y\n"
                + "2012-07-04T07:00:02Z,VIEW,\"b,c\",z\n"));

    Shell.Outcome outcome =
        replay(file, "--key item --time at --metric-column what --namespace shop --create");

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.out()).isEqualTo("recorded 3, duplicate 0, rejected 0\n");
    assertThat(cluster.metrics("shop")).containsExactly("view", "comment_created");
    assertThat(cluster.count("shop", "view", "a")).isEqualTo(1);
    assertThat(cluster.count("shop", "comment_created", "a")).isEqualTo(1);
    assertThat(cluster.count("shop", "view", "b,c")).isEqualTo(1);
  }

  @Test
  void namesThatDifferInAnEmojiMapToDistinctStableMetrics() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("f.csv"),
            "k,m\n"
                + "post-7,react \uD83D\uDC4D\n"
                + "post-7,react \uD83D\uDC4D\n"
                + "post-7,react \uD83D\uDC4E\n");
    Path other = Files.writeString(directory.resolve("g.csv"), "k,m\npost-7,react \uD83D\uDC4E\n");

    Shell.Outcome outcome = replay(file, "--key k --metric-column m --namespace shop --create");
    replay(other, "--key k --metric-column m --namespace shop --create");

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(cluster.metrics("shop")).containsExactly("react__u1f44d", "react__u1f44e");
    assertThat(cluster.count("shop", "react__u1f44d", "post-7")).isEqualTo(2);
    assertThat(cluster.count("shop", "react__u1f44e", "post-7")).isEqualTo(2);
  }

  @Test
  void rejectsAMetricNameThatCollidesAfterNormalization() throws IOException {
    Path file =
        Files.writeString(directory.resolve("f.csv"), "k,m\na,Get page\na,get.page\na,GET PAGE\n");

    Shell.Outcome outcome = replay(file, "--key k --metric-column m --namespace shop --create");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.INPUT_REJECTED);
    assertThat(outcome.out()).isEqualTo("recorded 2, duplicate 0, rejected 1\n");
    assertThat(outcome.err()).contains("f.csv:3: rejected: ", "get.page", "Get page");
    assertThat(cluster.count("shop", "get_page", "a")).isEqualTo(2);
  }

  @Test
  void rejectsAWrongEpochUnitBeforeSending() throws IOException {
    Path good = Files.writeString(directory.resolve("good.csv"), "k,t\na,1795497000123\n");
    Path bad = Files.writeString(directory.resolve("bad.csv"), "k,t\na,1795497000\n");

    Shell.Outcome outcome = replay(good, bad + " --key k --time t --time-format epoch_ms");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err())
        .startsWith("tally: --time-format: epoch_ms (expected: epoch_s, since ")
        .endsWith("bad.csv:2 has 1795497000)\n");
    assertThat(cluster.count("default", "clicks", "a")).isZero();
  }

  @Test
  void warnsIfAllEventTimesAreDecadesOld() throws IOException {
    Path old = Files.writeString(directory.resolve("f.csv"), "k,t\na,07:30\nb,08:00\n");
    Path mixed = Files.writeString(directory.resolve("g.csv"), "k,t\na,1970-01-01\nb,2025-01-01\n");

    Shell.Outcome outcome = replay(old, "--key k --time t --time-format HH:mm");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.out()).isEqualTo("recorded 2, duplicate 0, rejected 0\n");
    assertThat(outcome.err())
        .contains(
            "tally: all event times are between 1970-01-01T07:30:00Z and 1970-01-01T08:00:00Z; ");
    assertThat(replay(mixed, "--key k --time t").err()).doesNotContain("all event times");
  }

  @Test
  void usesANamespaceThatWasCreatedConcurrently() throws IOException {
    Path file = Files.writeString(directory.resolve("f.csv"), "k\na\n");
    cluster.createAfterListing("shop", "views");

    Shell.Outcome outcome = replay(file, "--key k --metric clicks --namespace shop --create");

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(cluster.metrics("shop")).containsExactly("views", "clicks");
    assertThat(cluster.count("shop", "clicks", "a")).isEqualTo(1);
  }

  @Test
  void sumsTotalsOverFilesAndReportsRejectedLinesByFile() throws IOException {
    Path one = Files.writeString(directory.resolve("one.csv"), "k,n\na,2\nb,0.5\n");
    Path two = Files.writeString(directory.resolve("two.csv"), "n,k\n3,a\n,c\nx,d\n5\n1,\n7,b\n");

    Shell.Outcome outcome = replay(one, two.toString() + " --key k --delta n --at " + yesterday);

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.INPUT_REJECTED);
    assertThat(outcome.out()).isEqualTo("recorded 3, duplicate 0, rejected 5\n");
    assertThat(outcome.errLines())
        .extracting(line -> line.substring(line.lastIndexOf('/') + 1, line.indexOf(": rejected")))
        .containsExactly("one.csv:3", "two.csv:3", "two.csv:4", "two.csv:5", "two.csv:6");
    assertThat(cluster.count("default", "clicks", "a")).isEqualTo(5);
    assertThat(cluster.count("default", "clicks", "b")).isEqualTo(7);
  }

  @Test
  void reportsTheLineOfARowThatTheClusterRejects() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("f.tsv"), "a\t1\nfuture\t" + Long.MAX_VALUE / 1_000_000 + "\nb\t2\n");

    Shell.Outcome outcome =
        replay(file, "--format tsv --no-header --key 1 --time 2 --time-format epoch_s");

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.INPUT_REJECTED);
    assertThat(outcome.out()).isEqualTo("recorded 2, duplicate 0, rejected 1\n");
    assertThat(outcome.err()).contains("f.tsv:2: rejected: ").contains("event");
    assertThat(cluster.count("default", "clicks", "future")).isZero();
  }

  @Test
  void deduplicatesRowsByEventIdAcrossImports() throws IOException {
    Path file = Files.writeString(directory.resolve("f.csv"), "k,id\na,e-1\nb,e-1\na,e-2\na,e-1\n");

    assertThat(replay(file, "--key k --event-id id").out())
        .isEqualTo("recorded 3, duplicate 1, rejected 0\n");
    assertThat(replay(file, "--key k --event-id 2").out())
        .isEqualTo("recorded 0, duplicate 4, rejected 0\n");
    assertThat(cluster.count("default", "clicks", "a")).isEqualTo(2);
    assertThat(cluster.count("default", "clicks", "b")).isEqualTo(1);
  }

  @Test
  void normalizesKeysUnlessExactKeysIsGiven() throws IOException {
    Path file = Files.writeString(directory.resolve("f.csv"), "k;n\na;1\n a\u00A0;1\n");

    assertThat(replay(file, "--key k").out())
        .isEqualTo("recorded 2, duplicate 0, rejected 0, keys changed 1\n");
    assertThat(replay(file, "--key k --exact-keys --output json").out())
        .isEqualTo(
            "{\"recorded\":2,\"duplicate\":0,\"rejected\":0,\"left_out\":0,\"keys_changed\":0}\n");
    assertThat(cluster.count("default", "clicks", "a")).isEqualTo(3);
  }

  @Test
  void standardInputIsRead() {
    Shell.Outcome outcome =
        shell.runWithInput(
            "1 -1 2\n2\n", "replay", "-", "--format", "items", "--server", cluster.address());

    assertThat(outcome.out()).isEqualTo("recorded 3, duplicate 0, rejected 0\n");
    assertThat(cluster.count("default", "clicks", "2")).isEqualTo(2);
  }

  @Test
  void recordsMoreRowsThanTheInFlightLimit() throws IOException {
    int rows = 300_000;
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < rows; i++) {
      text.append("u key-").append(i % 1_000).append(" 134110097").append(i % 10).append(" MT\n");
    }
    Path file = Files.writeString(directory.resolve("f.txt"), text);

    Shell.Outcome outcome =
        shell.run(
            "replay",
            file.toString(),
            "--no-header",
            "--delimiter",
            " ",
            "--key",
            "2",
            "--time",
            "3",
            "--time-format",
            "epoch_s",
            "--metric-column",
            "4",
            "--create",
            "--server",
            cluster.address());

    assertThat(outcome.out()).isEqualTo("recorded 300000, duplicate 0, rejected 0\n");
    assertThat(cluster.count("default", "mt", "key-7")).isEqualTo(rows / 1_000);
  }

  @Test
  void missingNamespaceOrMetricIsAnErrorWithoutCreate() throws IOException {
    Path file = Files.writeString(directory.resolve("f.csv"), "k,m\na,views\nb,clicks\n");

    assertThat(replay(file, "--key k --namespace shop").err()).contains("--create");
    assertThat(replay(file, "--key k --namespace shop").exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(replay(file, "--key k --metric views").exitCode()).isEqualTo(ExitCode.FAILED);

    Shell.Outcome outcome = replay(file, "--key k --metric-column m");
    assertThat(outcome.exitCode()).isEqualTo(ExitCode.INPUT_REJECTED);
    assertThat(outcome.out()).isEqualTo("recorded 1, duplicate 0, rejected 1\n");
    assertThat(cluster.metrics("default")).containsExactly("clicks");
  }

  @Test
  void aUserColumnThatNoMetricCountsIsReported() throws IOException {
    Path file = Files.writeString(directory.resolve("f.csv"), "k,m,u\na,clicks,x\n");

    Shell.Outcome outcome = replay(file, "--key k --user u");
    assertThat(outcome.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.err())
        .contains("--user has no effect", "metric clicks", "--strategy distinct");
    assertThat(replay(file, "--key k --user u --metric-column m").err())
        .contains("all metrics of default");
    assertThat(replay(file, "--key k").err()).doesNotContain("--user");

    shell.run(
        "metric", "create", "people", "--strategy", "distinct", "--server", cluster.address());
    assertThat(replay(file, "--key k --user u --metric people --at " + yesterday).err()).isEmpty();
  }

  @Test
  void localTimesInANamespaceWithAZoneNeedTheirZone() throws IOException {
    cluster.addNamespace(
        NamespaceDefinition.newBuilder()
            .setName("tokyo")
            .setTimeZone(TimeZone.newBuilder().setName("Asia/Tokyo").addOffsetSeconds(32_400))
            .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
            .build());
    LocalDate day = LocalDate.now(ZoneOffset.UTC).minusDays(1);
    Path file =
        Files.writeString(
            directory.resolve("f.csv"),
            "k,local,utc\n" + "a,%s 08:00,%sT08:00:00Z\n".formatted(day, day).repeat(2));

    for (String options : List.of("--time local", "--time utc --start " + day, "--at " + day)) {
      Shell.Outcome outcome = replay(file, "--key k --namespace tokyo " + options);
      assertThat(outcome.exitCode()).isNotZero();
      assertThat(outcome.err())
          .contains("has no offset, and the namespace uses Asia/Tokyo. Add --time-zone Asia/Tokyo");
    }
    assertThat(cluster.count("tokyo", "clicks", "a")).isZero();
    assertThat(replay(file, "--key k --time local --namespace tokyo --time-zone UTC").err())
        .isEmpty();
    assertThat(replay(file, "--key k --time utc --namespace tokyo").err()).isEmpty();
    assertThat(replay(file, "--key k --time local").err()).isEmpty();

    Map<String, List<String>> mapping = Map.of("key", List.of("k"), "time", List.of("t"));
    String local = "{\"k\":\"a\",\"t\":\"2024-12-01T09:00:00\"}";
    assertThatThrownBy(() -> read("tokyo", mapping, null, local))
        .hasMessageContaining("has no offset, and the namespace uses Asia/Tokyo");
    assertThat(read("tokyo", mapping, ZoneId.of("Asia/Tokyo"), local))
        .containsExactly(click("a", Instant.parse("2024-12-01T00:00:00Z").toEpochMilli()));
    assertThat(read("default", mapping, null, local))
        .containsExactly(click("a", Instant.parse("2024-12-01T09:00:00Z").toEpochMilli()));
  }

  @Test
  void theDefaultNowCountsARowWithoutATime() throws IOException {
    Path file = Files.writeString(directory.resolve("f.csv"), "k,t\na,\na,2024-12-01T09:00:00Z\n");
    Map<String, List<String>> mapping =
        Map.of("key", List.of("k"), "time", List.of("t"), "default", List.of("t=now"));

    assertThat(replay(file, "--key k --time t --default t=now").out())
        .isEqualTo("recorded 2, duplicate 0, rejected 0\n");
    assertThat(read("default", mapping, null, "{\"k\":\"a\",\"t\":null}"))
        .containsExactly(click("a", 7));
    for (String other : List.of("--time k", "--changes debezium")) {
      assertThat(replay(file, "--key k --time t --default t=now " + other).err())
          .contains("--default t=now cannot be used with");
    }
  }

  @Test
  void rejectsAColumnMissingFromOneFileBeforeSending() throws IOException {
    Path good = Files.writeString(directory.resolve("good.csv"), "k\na\n");
    Path bad = Files.writeString(directory.resolve("bad.csv"), "x\na\n");

    Shell.Outcome outcome = replay(good, bad + " --key k");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err()).contains("--key: k (expected: one of the columns x)");
    assertThat(cluster.count("default", "clicks", "a")).isZero();
  }

  @Test
  void truncatedFileFailsAndReportsTheLastLineRead() throws IOException {
    byte[] whole = gzip("k\n" + "a\n".repeat(100_000));
    Path file = Files.write(directory.resolve("f.gz"), Arrays.copyOf(whole, whole.length - 20));

    Shell.Outcome outcome = replay(file, "--key k");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(outcome.err()).contains("f.gz after line ", "damaged or truncated");
    assertThat(outcome.out())
        .isEqualTo(
            "recorded " + cluster.count("default", "clicks", "a") + ", duplicate 0, rejected 0\n");
  }

  @Test
  void eachLineItemOfAMessageIsAnIncrement() {
    Map<String, List<String>> mapping = Map.of("key", List.of("items.sku"));

    assertThat(read("default", mapping, null, "{\"items\":[{\"sku\":\"a\"}]}"))
        .containsExactly(click("a", 7));
    assertThat(read("default", mapping, null, "{\"items\":[{\"sku\":\"a\"},{\"sku\":\"b\"}]}"))
        .containsExactly(click("a", 7), click("b", 7));
  }

  private static Increment click(String key, long timeMillis) {
    return Increment.builder("clicks", key).eventTimeMillis(timeMillis).build();
  }

  /** Reads a valid message whose timestamp is 7. */
  private List<Increment> read(
      String namespace, Map<String, List<String>> mapping, @Nullable ZoneId zone, String message) {
    List<String> notes = new ArrayList<>();
    StringWriter rejected = new StringWriter();
    HostPort server = HostPort.parse("server", cluster.address());
    InputColumns columns = MappingOptions.parse(mapping, name -> "--" + name);
    ReplayPlan plan =
        ReplayPlan.of(
            columns, /* timeFormat= */ null, zone, /* metric= */ null, NewMetrics.DEFAULT);
    ReplayTarget target =
        new ReplayTarget(
            server,
            Timeouts.DEFAULT,
            Login.NONE,
            namespace,
            null,
            false,
            Duration.ofSeconds(30),
            notes::add);
    try (ServerConnection connection = ServerConnection.to(server, Timeouts.DEFAULT, Login.NONE)) {
      Rejections rejections = new Rejections(rejected::write);
      List<Increment> increments =
          new MessageReader(plan, target, connection, rejections, notes::add)
              .read("topic-0", 1, message.getBytes(StandardCharsets.UTF_8), 7, new HashMap<>());
      assertThat(rejected.toString()).isEmpty();
      return increments;
    }
  }

  private Shell.Outcome replay(Path file, String options) {
    List<String> all = new ArrayList<>(List.of("replay", file.toString()));
    all.addAll(List.of(options.split(" ")));
    all.addAll(List.of("--server", cluster.address()));
    return shell.run(all.toArray(String[]::new));
  }

  private static byte[] gzip(String text) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
      gzip.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return bytes.toByteArray();
  }
}
