package org.tallyring.export.archive;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.proto.internal.v1.ArchiveCommit;
import org.tallyring.proto.internal.v1.RowSummary;
import org.tallyring.storage.ObjectStore;

/**
 * The files of an event archive. Not thread-safe.
 *
 * <p>A data file is staged under a name that readers skip, then its commit is created, and then it
 * is published. Only one writer can create a commit, and any later one finishes the publication
 * with the same bytes. So a plain reader never sees a row twice.
 *
 * <p>Commits must be kept, so they have only hashes of deleted keys. The keys are in separate
 * files, which a replay needs only to delete them from its target.
 */
public final class Archive {

  private static final int VERSION = 1;

  /** Releases up to 0.9.0 must reject such a commit, or they would replay the deleted keys. */
  private static final int VERSION_WITH_HASHES = 2;

  // The kinds of changes.
  static final String DELETE_KEYS = "delete_keys";
  static final String DELETE_METRIC = "delete_metric";
  static final String DELETE_NAMESPACE = "delete_namespace";
  static final String RESTORE = "restore";
  static final String SOURCE_POSITION = "source_position";
  static final String GAP = "gap";

  private static final String COMMITS = "_commits/";
  static final String DELETIONS = "_deletions/";
  private static final String PENDING = "_pending/";
  private static final DateTimeFormatter PARTITION =
      DateTimeFormatter.ofPattern("'date='uuuu-MM-dd'/hour='HH", Locale.ROOT)
          .withZone(ZoneOffset.UTC);
  private static final JsonFormat.Printer JSON =
      JsonFormat.printer()
          .preservingProtoFieldNames()
          .alwaysPrintFieldsWithNoPresence()
          .omittingInsignificantWhitespace();

  private final ObjectStore store;

  Archive(ObjectStore store) {
    this.store = store;
  }

  /** Whether a directory holds an archive. */
  public static boolean isIn(String directory) {
    return new File(directory, COMMITS).isDirectory();
  }

  /** The number of the last commit; 0 if there is none. */
  long lastNumber() throws IOException {
    return store.list(COMMITS).keySet().stream()
        .filter(name -> name.matches(COMMITS + "[0-9]{10}\\.json"))
        .mapToLong(name -> Long.parseLong(name.replaceAll("[^0-9]", "")))
        .max()
        .orElse(0);
  }

  /**
   * The first commit that meets a condition which all later ones meet too, or else the last one.
   * Searches from the end, so that the age of the archive costs nothing.
   */
  long search(long last, Predicate<ArchiveCommit> condition) throws IOException {
    long low = 1;
    long high = last;
    while (low < high) {
      long probe = Math.max((low + high) / 2, high - Math.max(1, last - high));
      if (condition.test(read(probe))) {
        high = probe;
      } else {
        low = probe + 1;
      }
    }
    return high;
  }

  /** Reads the rows of a file, which may not be published yet, and returns their number. */
  long readRows(ArchiveHistory.DataFile file, Consumer<ArchivedRow> consumer) throws IOException {
    return ArchivedRow.read(
        store.localCopy(
            file.isLast() && lacks(file) && store.list(PENDING).containsKey(file.pendingName())
                ? file.pendingName()
                : file.name()),
        consumer);
  }

  boolean lacks(ArchiveHistory.DataFile file) throws IOException {
    return !store
        .list(file.name().substring(0, file.name().lastIndexOf('/') + 1))
        .containsKey(file.name());
  }

  String describe(String name) {
    return store.describe(name);
  }

  private static String name(long number) {
    return String.format(Locale.ROOT, "%s%010d.json", COMMITS, number);
  }

  /** Reads a commit. Its deletions have their hashes, and their keys unless those were erased. */
  ArchiveCommit read(long number) throws IOException {
    String file = store.describe(name(number));
    byte[] json =
        store
            .read(name(number))
            .orElseThrow(() ->
                ConnectorException.failed(
                    file + " is missing. Restore it from a copy of the archive"));
    ArchiveCommit.Builder commit = parse(name(number), json);
    if (commit.getVersion() != VERSION && commit.getVersion() != VERSION_WITH_HASHES) {
      throw ConnectorException.failed(
          file
              + " has version "
              + commit.getVersion()
              + ", which this release cannot read. Upgrade tally");
    }
    String deletions = commit.getDeletionsFile();
    Optional<byte[]> withKeys = deletions.isEmpty() ? Optional.empty() : store.read(deletions);
    withKeys.ifPresent(
        content -> commit.clearChanges().addAllChanges(parse(deletions, content).getChangesList()));
    commit.getChangesBuilderList().forEach(new DeletionHashes(commit.getArchive())::addTo);
    return commit.build();
  }

  private ArchiveCommit.Builder parse(String name, byte[] json) {
    ArchiveCommit.Builder commit = ArchiveCommit.newBuilder();
    try {
      JsonFormat.parser()
          .ignoringUnknownFields()
          .merge(new String(json, StandardCharsets.UTF_8), commit);
      return commit;
    } catch (InvalidProtocolBufferException malformed) {
      throw ConnectorException.failed(
          store.describe(name) + " is damaged. Restore it from a copy of the archive", malformed);
    }
  }

  /**
   * Finishes or discards an interrupted commit, and returns the last one. The store must be locked.
   */
  Optional<ArchiveCommit> recover() throws IOException {
    long number = lastNumber();
    if (number == 0) {
      if (!store.list("").isEmpty()) {
        throw ConnectorException.invalid(
            "--to", store.describe(""), "an event archive, or an empty directory");
      }
      return Optional.empty();
    }
    ArchiveCommit last = read(number);
    for (String pending : store.list(PENDING).keySet()) {
      if (pending.equals(last.getPendingFile())) {
        store.write(last.getFile(), store.read(pending).orElseThrow());
      }
      // A stalled request may yet create the commit of a later file.
      if (pending.compareTo(pendingPrefix(number + 1)) < 0) {
        store.delete(pending);
      }
    }
    return Optional.of(last);
  }

  private static String pendingPrefix(long number) {
    return String.format(Locale.ROOT, "%s%010d-", PENDING, number);
  }

  /**
   * Stores the next commit with its file, if it has one, and then clears that step from the state.
   */
  void commit(ArchiveCommit.Builder state, @Nullable EventFileWriter file) throws IOException {
    long number = state.getNumber() + 1;
    boolean hidesKeys =
        state.getChangesList().stream().anyMatch(change -> change.getKind().equals(DELETE_KEYS));
    state.setVersion(hidesKeys ? VERSION_WITH_HASHES : VERSION).clearDeletionsFile();
    state.setNumber(number).clearFile().clearPendingFile().clearRows();
    state.setSummary(file == null ? RowSummary.getDefaultInstance() : file.summary());
    if (file == null) {
      create(state);
    } else {
      byte[] content = file.finish();
      state
          .setFile(
              String.format(
                  Locale.ROOT,
                  "%s/part-%010d.parquet",
                  PARTITION.format(Instant.ofEpochMilli(file.hourMillis())),
                  number))
          .setPendingFile(pendingPrefix(number) + UUID.randomUUID())
          .setRows(file.rows());
      store.write(state.getPendingFile(), content);
      create(state);
      store.write(state.getFile(), content);
      store.delete(state.getPendingFile());
    }
    state.clearChanges();
  }

  private void create(ArchiveCommit.Builder commit) throws IOException {
    if (commit.getVersion() == VERSION_WITH_HASHES) {
      String file =
          String.format(
              Locale.ROOT, "%s%010d-%s.json", DELETIONS, commit.getNumber(), UUID.randomUUID());
      commit.getChangesBuilderList().forEach(new DeletionHashes(commit.getArchive())::addTo);
      store.write(file, json(commit));
      commit.getChangesBuilderList().forEach(change -> change.clearKeys().clearPrefix());
      commit.setDeletionsFile(file);
    }
    store.create(name(commit.getNumber()), json(commit));
  }

  private static byte[] json(ArchiveCommit.Builder commit) throws IOException {
    return (JSON.print(commit) + "\n").getBytes(StandardCharsets.UTF_8);
  }
}
