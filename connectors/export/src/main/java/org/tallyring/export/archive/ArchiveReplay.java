package org.tallyring.export.archive;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.files.Rejections;
import org.tallyring.files.Replay;
import org.tallyring.files.ReplayTarget;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.KeyDeletions;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.recording.CountedRow;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteMetricKeysRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.storage.ObjectStore;

/**
 * Counts the rows of an archive in another namespace, once, by their positions. Runs once.
 *
 * <p>Rows that were deleted later are not sent, so a repeated replay repeats no deletion. Only what
 * an earlier replay counted, and the archive has deleted since, is deleted from the target.
 */
public final class ArchiveReplay {

  private static final String PART = "events";
  private static final int KEYS_PER_DELETION = 1_000;

  private final ObjectStore store;
  private final ReplayTarget target;
  private final Rejections rejections;
  private final BiConsumer<Long, Long> progress;
  private final ArchiveHistory history = new ArchiveHistory();
  private Map<String, MetricDefinition> metrics = Map.of();
  private long leftOut;
  private boolean hasUndoneSamples;

  /** The progress is the number of rows that are read, and of all rows. */
  public ArchiveReplay(
      ObjectStore store,
      ReplayTarget target,
      Rejections rejections,
      BiConsumer<Long, Long> progress) {
    this.store = store;
    this.target = target;
    this.rejections = rejections;
    this.progress = progress;
  }

  public Replay.Totals run() throws IOException {
    Archive archive = new Archive(store);
    long commits = archive.lastNumber();
    if (commits == 0) {
      throw ConnectorException.invalid(
          "FILE", store.describe(""), "the archive of `tally export --events`");
    }
    for (long number = 1; number <= commits; number++) {
      history.add(archive.read(number));
    }
    history.omissions().forEach(target.notes());
    if (history.namespace().hasKeyTtlMillis()) {
      target
          .notes()
          .accept(
              "the archive does not record which keys expired by their TTL, so they are counted too");
    }
    try (ServerConnection connection = target.connection()) {
      ArchiveCalls cluster = new ArchiveCalls(connection, target.deadline(), target.notes());
      cluster.connect();
      prepare(cluster);
      try (TallyringClient client =
              target
                  .client()
                  .onFailure(
                      failure ->
                          reject(failure.increment().toString(), failure.cause().getMessage()))
                  .build();
          SourceRecorder source = client.source("archive:" + history.id())) {
        deleteOutdated(cluster, source.highestPositions(null).getOrDefault(PART, -1L));
        read(ArchiveHistory.NEVER, row -> record(source, row));
        source.flush();
        if (hasUndoneSamples) {
          target
              .notes()
              .accept("sampling errors are too high where sampled increments were undone");
        }
        return new Replay.Totals(
            source.totals().applied(), source.totals().duplicate(), leftOut, 0, null, false, null);
      } catch (TallyringException e) {
        throw ConnectorException.failed(e.getMessage() + ". Run the replay again to resume", e);
      }
    }
  }

  /** Creates what the target lacks, or fails before anything is counted. */
  private void prepare(ArchiveCalls cluster) {
    NamespaceDefinition.Builder wanted =
        history.namespace().toBuilder()
            .setName(target.namespace())
            .clearLimits()
            .clearKeyTtlMillis();
    for (MetricDefinition.Builder metric : wanted.getMetricsBuilderList()) {
      // It may have been exact once, and an approximation rejects negative deltas.
      if (metric.hasHeavyHitters() || metric.hasMorris()) {
        metric.clearStrategy();
      }
      // Without its earlier counts, a key would fall below the minimum.
      if (metric.hasMinimum() && !history.omissions().isEmpty()) {
        metric.clearMinimum();
        target
            .notes()
            .accept(
                "--create gives metric %s no minimum, because the archive may be incomplete"
                    .formatted(metric.getName()));
      }
    }
    NamespaceDefinition existing =
        cluster
            .findDefinition(target.namespace())
            .orElseGet(
                () -> {
                  requireCreate("namespace " + target.namespace());
                  return cluster
                      .call(
                          admin ->
                              admin.createNamespace(
                                  CreateNamespaceRequest.newBuilder().setNamespace(wanted).build()))
                      .getNamespace();
                });
    if (existing.getUid() == wanted.getUid()
        || existing.getFormerUidsList().contains(wanted.getUid())) {
      throw ConnectorException.invalid(
          "--namespace",
          target.namespace(),
          "another namespace, because this one has already counted the archive's increments");
    }
    for (MetricDefinition metric : wanted.getMetricsList()) {
      if (Namespaces.metric(existing, metric.getName()).isEmpty()) {
        requireCreate("metric " + metric.getName());
        existing =
            cluster
                .call(
                    admin ->
                        admin.createMetric(
                            CreateMetricRequest.newBuilder()
                                .setNamespace(target.namespace())
                                .setMetric(metric)
                                .build()))
                .getNamespace();
      }
      MetricDefinition found = Namespaces.metric(existing, metric.getName()).orElseThrow();
      if ((found.getScale() < metric.getScale() && found.getRoundValue() == 0)
          || (metric.getSampled() && !found.getSampled())
          || Values.areKeptBy(metric) != Values.areKeptBy(found)) {
        throw ConnectorException.failed(
            "metric %s of namespace %s cannot take the archive's increments, which are of `%s`. Delete it, or replay into a new namespace with --create"
                .formatted(metric.getName(), target.namespace(), MetricFields.summary(metric)));
      }
      for (String label : metric.getLabelsList()) {
        if (!found.getLabelsList().contains(label)) {
          requireCreate("label " + label + " of metric " + metric.getName());
          AddLabelRequest request =
              AddLabelRequest.newBuilder()
                  .setNamespace(target.namespace())
                  .setMetric(metric.getName())
                  .setLabel(label)
                  .build();
          cluster.call(admin -> admin.addLabel(request));
        }
      }
    }
    metrics = Maps.uniqueIndex(existing.getMetricsList(), MetricDefinition::getName);
  }

  private void requireCreate(String missing) {
    if (!target.create()) {
      throw ConnectorException.failed(
          missing + " does not exist; --create adds it as the archive defines it");
    }
  }

  /** No row after such a deletion has counted yet, so it is safe to repeat. */
  private void deleteOutdated(ArchiveCalls cluster, long counted) throws IOException {
    if (history.lastDeletion() <= counted) {
      return;
    }
    SetMultimap<String, ByteString> keys = HashMultimap.create();
    Set<String> affected = new TreeSet<>();
    Consumer<String> delete =
        metric -> {
          DeleteMetricKeysRequest request =
              KeyDeletions.from(
                  metric,
                  DeleteKeysRequest.newBuilder()
                      .setNamespace(target.namespace())
                      .addAllKeys(keys.removeAll(metric))
                      .build());
          cluster.call(admin -> admin.deleteMetricKeys(request));
          affected.add(metric);
        };
    read(
        counted,
        row -> {
          long deleted = history.deletedAt(row);
          if (row.position() <= counted
              && deleted > counted
              && deleted != ArchiveHistory.NEVER
              && metrics.containsKey(row.metric())) {
            keys.put(row.metric(), ByteString.copyFromUtf8(row.key()));
            if (keys.get(row.metric()).size() == KEYS_PER_DELETION) {
              delete.accept(row.metric());
            }
          }
        });
    List.copyOf(keys.keySet()).forEach(delete);
    if (!affected.isEmpty()) {
      target
          .notes()
          .accept(
              "deleted the keys that the source has deleted since the last replay, from "
                  + String.join(", ", affected));
    }
  }

  /** Reads the files that may have rows up to a position. */
  private void read(long upTo, Consumer<ArchivedRow> consumer) throws IOException {
    Set<String> present = store.list("").keySet();
    List<ArchiveHistory.DataFile> files =
        history.files().stream().filter(file -> file.start() <= upTo).toList();
    long total = files.stream().mapToLong(ArchiveHistory.DataFile::rows).sum();
    long[] done = {0};
    for (ArchiveHistory.DataFile file : files) {
      String name =
          present.contains(file.name()) || !present.contains(file.pendingName())
              ? file.name()
              : file.pendingName();
      try {
        long rows =
            ArchivedRow.read(
                store.localCopy(name),
                row -> {
                  consumer.accept(row);
                  progress.accept(++done[0], total);
                });
        if (rows != file.rows()) {
          target
              .notes()
              .accept(
                  "%s has %d rows, but was written with %d"
                      .formatted(store.describe(name), rows, file.rows()));
        }
      } catch (IOException e) {
        throw ConnectorException.failed(
            "cannot read "
                + store.describe(name)
                + ": "
                + e.getMessage()
                + ". Restore it, then run the replay again to resume",
            e);
      }
    }
  }

  private void record(SourceRecorder source, ArchivedRow row) {
    boolean isValue = row.kind().equals(CountedRow.VALUE);
    if (history.deletedAt(row) != ArchiveHistory.NEVER) {
      leftOut++;
      return;
    }
    MetricDefinition metric = metrics.get(row.metric());
    OptionalLong units =
        metric == null ? OptionalLong.empty() : Decimals.minorUnits(row.amount(), metric);
    if (units.isEmpty()) {
      reject(
          "position " + row.position(),
          metric == null
              ? "metric " + row.metric() + " does not exist"
              : "amount: "
                  + row.amount().toPlainString()
                  + " (expected: "
                  + Decimals.rule(metric)
                  + ")");
    } else if (units.getAsLong() == 0 && !isValue) {
      leftOut++;
    } else {
      hasUndoneSamples |= row.sampleWeight() != 1 && row.kind().equals(CountedRow.UNDO);
      Increment.Builder increment =
          Increment.builder(row.metric(), row.key())
              .user(row.user())
              .eventTime(row.eventTime())
              .sampleWeight(row.sampleWeight());
      row.labels().forEach(increment::label);
      source.record(
          PART,
          row.position(),
          (isValue
                  ? increment.value(units.getAsLong())
                  : increment.delta(Sampling.unweighted(units.getAsLong(), row.sampleWeight())))
              .build());
    }
  }

  private void reject(String row, @Nullable String problem) {
    rejections.add(row, String.valueOf(problem));
  }
}
