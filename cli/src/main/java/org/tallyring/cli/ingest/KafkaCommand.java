package org.tallyring.cli.ingest;

import java.io.IOException;
import java.net.URI;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.NamespaceOption;
import org.tallyring.cli.option.ServerOption;
import org.tallyring.cli.process.Foreground;
import org.tallyring.cli.process.StartedParts;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.files.MessageReader;
import org.tallyring.files.Rejections;
import org.tallyring.files.ReplayPlan;
import org.tallyring.files.ReplayTarget;
import org.tallyring.kafka.AvroRecords;
import org.tallyring.kafka.ReaderOptions;
import org.tallyring.kafka.RecordReading;
import org.tallyring.kafka.TopicReader;
import org.tallyring.kafka.TopicSettings;
import org.tallyring.kafka.TopicStart;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.MappingException;
import org.tallyring.shardserver.server.MetricsServer;
import org.tallyring.shardserver.shard.Health;
import org.tallyring.shardserver.shard.ShardHealth;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "kafka",
    description = {
      "Consumes a Kafka topic and counts its records, until Ctrl-C.",
      "Each record counts exactly once. A record is a JSON object or an Avro record; COL is a field name, or a path such as a.b."
    },
    footer = {
      "",
      "Examples:",
      "  tally kafka --bootstrap 127.0.0.1:9092 --topic clicks --key product"
    })
public final class KafkaCommand extends ConsoleCommand {

  private static final String FROM_RULE = "beginning, end, or a time such as 2026-12-01T00:00:00Z";

  private static final String GROUP_PREFIX = "tallyring.";

  @Mixin private ServerOption server = new ServerOption();
  @Mixin private NewMetricOptions created = new NewMetricOptions();
  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Option(
      names = "--bootstrap",
      paramLabel = "HOST:PORT",
      required = true,
      description = "The Kafka bootstrap servers, comma-separated.")
  private String bootstrap = "";

  @Option(names = "--topic", paramLabel = "NAME", required = true, description = "The topic.")
  private String topic = "";

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description =
          "The consumer group, whose members share the partitions. Each cluster, namespace and metric needs its own. Default: tallyring.NAMESPACE.METRIC.CLUSTER_ID.")
  private @Nullable String group;

  @Option(
      names = "--from",
      paramLabel = "POSITION",
      description = "The start position of a new group: " + FROM_RULE + ". Default: beginning.")
  private @Nullable String from;

  @Mixin private ReplayColumns columns = new ReplayColumns();

  @Option(
      names = "--metric",
      paramLabel = "NAME",
      description = "The metric of all records. Default: clicks.")
  private @Nullable String metric;

  @Option(
      names = "--time-format",
      paramLabel = "FORMAT",
      description = "The format of --time, as in `tally replay`. Default: detected.")
  private @Nullable String timeFormat;

  @Mixin private TimeZoneOption timeZone = new TimeZoneOption();

  @Option(names = "--create", description = "Create the namespace and metrics if they are missing.")
  private boolean create;

  @Option(
      names = "--schema-registry",
      paramLabel = "URL",
      defaultValue = "${env:TALLY_SCHEMA_REGISTRY}",
      description =
          "The Schema Registry of Avro records, such as https://USER:PASSWORD@HOST. Default: TALLY_SCHEMA_REGISTRY.")
  private @Nullable String schemaRegistry;

  @Option(
      names = "--property",
      paramLabel = "NAME=VALUE",
      description = "A Kafka consumer property, for example security.protocol=SSL. Repeatable.")
  private Map<String, String> properties = new HashMap<>();

  @Option(
      names = "--metrics-port",
      paramLabel = "PORT",
      defaultValue = "0",
      description =
          "Serve the position, lag and record counts to Prometheus at"
              + " 127.0.0.1:PORT/metrics. Default: 0 (off).")
  private int metricsPort;

  @Override
  public void run() {
    InputColumns mapping = columns.columns(metric);
    ReplayPlan plan =
        ReplayPlan.of(mapping, timeFormat, timeZone.zone(), metric, created.parse(mapping, metric));
    TopicStart start = start();
    ReplayTarget target = target();
    AvroRecords avro =
        schemaRegistry == null ? null : new AvroRecords(registryUrl(schemaRegistry), topic);
    Rejections rejections = new Rejections(console::printEscaped);
    StartedParts parts = new StartedParts();
    try {
      ServerConnection connection = server.connection();
      parts.push(connection);
      MessageReader messages =
          new MessageReader(plan, target, connection, rejections, console::note);
      String destination = counts(plan) + "." + connection.topology().getClusterId();
      TopicSettings settings =
          new TopicSettings(
              bootstrap,
              topic,
              group == null ? GROUP_PREFIX + destination : group,
              start,
              properties);
      TallyringClient client = newClient(messages, rejections);
      parts.push(client);
      TopicReader reader =
          TopicReader.open(
              client,
              settings,
              RecordReading.withState(
                  (message, state) -> read(message, state, mapping, avro, messages, rejections)),
              readerOptions(plan, destination));
      noteIgnoredStart(reader, settings);
      run(reader, settings.group(), parts, () -> messages.report(console::note));
      exitCode = rejections.count() > 0 ? ExitCode.INPUT_REJECTED : ExitCode.DONE;
    } catch (KafkaException | TallyringException | IOException failure) {
      CliException error =
          CliException.failed("cannot read " + topic + ": " + failure.getMessage(), failure);
      parts.closeAfter(error);
      throw error;
    } catch (RuntimeException failure) {
      parts.closeAfter(failure);
      throw failure;
    }
  }

  /** Names the namespace and the metrics that the records count for. */
  private String counts(ReplayPlan plan) {
    ColumnRef metricColumn = plan.columns().metric();
    String counted =
        metricColumn == null
            ? String.join(".", new TreeSet<>(plan.fixedMetrics()))
            : "by." + metricColumn.text();
    return namespace.name() + "." + counted;
  }

  private ReaderOptions readerOptions(ReplayPlan plan, String destination) {
    return new ReaderOptions(
        plan.columns().time() == null,
        group == null ? GROUP_PREFIX + counts(plan) : null,
        plan.columns().metric() == null ? plan.fixedMetrics().iterator().next() : null,
        destination);
  }

  private ReplayTarget target() {
    return new ReplayTarget(
        server.address(),
        server.timeouts(),
        server.login(),
        namespace.name(),
        null,
        create,
        Duration.ofMinutes(2),
        console::note);
  }

  private TallyringClient newClient(MessageReader messages, Rejections rejections) {
    return server
        .login()
        .applyTo(TallyringClient.builder())
        .servers(server.address().toString())
        .namespace(namespace.name())
        .onFailure(failed ->
            rejections.add(
                messages.describe(failed.increment()), String.valueOf(failed.cause().getMessage())))
        .build();
  }

  private void noteIgnoredStart(TopicReader reader, TopicSettings settings) {
    if (from != null && reader.isStartOverridden()) {
      console.note(
          "--from has no effect, because group "
              + settings.group()
              + " resumes at its committed offsets. To count from there instead, use a new"
              + " --group, and a new --metric if this one has counted records of the topic");
    }
  }

  private static URI registryUrl(String text) {
    try {
      URI url = URI.create(text);
      if (url.getHost() != null
          && List.of("http", "https").contains(String.valueOf(url.getScheme()))) {
        return url;
      }
    } catch (IllegalArgumentException malformed) {
      // Reported below, without the text, which may have a password.
    }
    throw CliException.usage(
        "--schema-registry", "not a URL", "http://HOST:PORT, or https://USER:PASSWORD@HOST");
  }

  private List<Increment> read(
      ConsumerRecord<byte[], byte[]> message,
      Map<String, String> state,
      InputColumns mapping,
      @Nullable AvroRecords avro,
      MessageReader messages,
      Rejections rejections) {
    String origin = topic + "-" + message.partition();
    try {
      byte[] value =
          avro == null || message.value() == null
              ? message.value()
              : avro.toJson(message.value(), /* withSchema= */ mapping.changes());
      return messages.read(origin, message.offset(), value, message.timestamp(), state);
    } catch (IOException malformed) {
      rejections.add(origin + ":" + message.offset(), "message: " + malformed.getMessage());
      return List.of();
    }
  }

  private void run(TopicReader reader, String groupId, StartedParts parts, Runnable report)
      throws IOException {
    if (metricsPort != 0) {
      parts.push(
          MetricsServer.start(
              "127.0.0.1",
              metricsPort,
              new KafkaMetrics(reader, topic).registry(),
              () -> reader.problem().<Health>map(Health.Failing::new).orElse(ShardHealth.SERVING),
              /* busy= */ () -> false));
    }
    CompletableFuture<Void> end = new CompletableFuture<>();
    Thread thread =
        new Thread(
            () -> {
              try {
                reader.run();
                end.complete(null);
              } catch (KafkaException | TallyringException | MappingException failure) {
                end.completeExceptionally(
                    CliException.failed(topic + ": " + failure.getMessage(), failure));
              } catch (RuntimeException | Error failure) {
                end.completeExceptionally(failure);
              }
            },
            "read-topic");
    console.note("reading " + topic + " as " + groupId + "; press Ctrl-C to stop");
    thread.start();
    Foreground.run(
        () -> {
          reader.close();
          thread.join();
          parts.close();
          report.run();
          console.println(summary(reader));
        },
        end);
  }

  private static String summary(TopicReader reader) {
    return "counted "
        + reader.counted()
        + ", left out "
        + reader.leftOut()
        + (reader.duplicates() == 0
            ? ""
            : "; " + reader.duplicates() + " of the counted were duplicates")
        + (reader.lost() == 0 ? "" : "; " + reader.lost() + " were deleted before they were read");
  }

  private TopicStart start() {
    if (from == null) {
      return TopicStart.BEGINNING;
    }
    return switch (from) {
      case "beginning" -> TopicStart.BEGINNING;
      case "end" -> TopicStart.END;
      default -> {
        try {
          yield TopicStart.at(OffsetDateTime.parse(from).toInstant());
        } catch (DateTimeException malformed) {
          throw CliException.usage("--from", from, FROM_RULE);
        }
      }
    };
  }
}
