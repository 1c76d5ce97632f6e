package org.tallyring.shardserver.journal.ledger;

import com.google.common.collect.Maps;
import com.google.common.collect.Multimap;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.discover.BookieServiceInfo;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.meta.zk.ZKMetadataDriverBase;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.replication.ReplicationException;
import org.apache.bookkeeper.versioning.Versioned;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.journal.bookie.BookieSettings;
import org.tallyring.shardserver.journal.bookie.ReplicaFindings;
import org.tallyring.shardserver.journal.placement.BookieZone;
import org.tallyring.shardserver.journal.transport.DiskQueries;

/**
 * Lists and removes bookies through BookKeeper's metadata in ZooKeeper.
 *
 * <p>The bookies re-replicate ledgers themselves ({@code ReplicaRecovery}), starting one minute
 * after a bookie is lost. {@link BookieRemoval} waits for that. This class adds the replicas that
 * new bookies or zones allow.
 */
final class BookKeeperBookies implements RegisteredBookies {

  private static final Logger log = LoggerFactory.getLogger(BookKeeperBookies.class);

  private static final long TIMEOUT_SECONDS = 10;

  /** Runs the steps of an operator's request that block on ZooKeeper, each on its own thread. */
  private static final Executor BLOCKING =
      task -> Thread.ofPlatform().name("bookie-admin").daemon().start(task);

  private final JournalSettings settings;
  private final ReroutedBookKeeper client;
  private final RegistrationClient registration;
  private final AvailableBookies availableBookies;
  private final BookieRemoval removal;

  BookKeeperBookies(
      JournalSettings settings, ReroutedBookKeeper client, AvailableBookies availableBookies) {
    this.settings = settings;
    this.client = client;
    this.registration = client.getMetadataClientDriver().getRegistrationClient();
    this.availableBookies = availableBookies;
    this.removal = new BookieRemoval(settings, client, availableBookies);
  }

  /** The ids of all, writable and read-only bookies. */
  private record Ids(Set<BookieId> all, Set<BookieId> writable, Set<BookieId> readOnly) {

    Set<BookieId> running() {
      return Sets.union(writable, readOnly);
    }

    BookieState state(BookieId id) {
      if (writable.contains(id)) {
        return BookieState.BOOKIE_STATE_WRITABLE;
      }
      return readOnly.contains(id)
          ? BookieState.BOOKIE_STATE_READ_ONLY
          : BookieState.BOOKIE_STATE_GONE;
    }
  }

  private CompletableFuture<Ids> ids() {
    CompletableFuture<Versioned<Set<BookieId>>> all = registration.getAllBookies();
    CompletableFuture<Versioned<Set<BookieId>>> writable = registration.getWritableBookies();
    CompletableFuture<Versioned<Set<BookieId>>> readOnly = registration.getReadOnlyBookies();
    return CompletableFuture.allOf(all, writable, readOnly)
        .thenApply(done ->
            new Ids(all.join().getValue(), writable.join().getValue(), readOnly.join().getValue()));
  }

  @Override
  public CompletableFuture<List<Bookie>> list() {
    return withTimeout(ids().thenCompose(this::describe));
  }

  private CompletableFuture<List<Bookie>> describe(Ids ids) {
    List<CompletableFuture<Bookie>> rows = new ArrayList<>();
    for (BookieId id : ids.all()) {
      rows.add(describe(id, ids.state(id)));
    }
    return CompletableFuture.allOf(rows.toArray(CompletableFuture[]::new))
        .thenApply(done ->
            rows.stream()
                .map(CompletableFuture::join)
                .sorted(Comparator.comparing(Bookie::getId))
                .toList());
  }

  private CompletableFuture<Bookie> describe(BookieId id, BookieState state) {
    Bookie.Builder row = Bookie.newBuilder().setId(id.toString()).setState(state);
    if (state == BookieState.BOOKIE_STATE_GONE) {
      return CompletableFuture.completedFuture(row.build());
    }
    return registration
        .getBookieServiceInfo(id)
        // The bookie may have stopped since it was listed.
        .handle((info, failure) -> failure == null ? withServiceInfo(row, info.getValue()) : row)
        .thenCombine(findings(id).problem(), Bookie.Builder::setProblem)
        .thenApply(Bookie.Builder::build);
  }

  private ReplicaFindings findings(BookieId id) {
    return new ReplicaFindings(
        ((ZKMetadataDriverBase) client.getMetadataClientDriver()).getZk(),
        settings.zooKeeper(),
        id);
  }

  @Override
  public CompletableFuture<String> acceptLoss(String id) {
    return withTimeout(list().thenApplyAsync(all -> acceptLoss(id, all), BLOCKING));
  }

  private String acceptLoss(String id, List<Bookie> all) {
    String problem =
        all.stream()
            .filter(bookie -> bookie.getId().equals(id))
            .findFirst()
            .orElseThrow(
                () -> RegisteredBookies.unknown(id, all.stream().map(Bookie::getId).toList()))
            .getProblem();
    try {
      if (!problem.isEmpty()) {
        findings(BookieId.parse(id)).acceptLoss();
      }
      return problem;
    } catch (KeeperException e) {
      throw new CompletionException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    }
  }

  private static Bookie.Builder withServiceInfo(Bookie.Builder row, BookieServiceInfo info) {
    for (BookieServiceInfo.Endpoint endpoint : info.getEndpoints()) {
      row.setAddress(endpoint.getHost() + ":" + endpoint.getPort());
    }
    return row.setZone(BookieZone.of(info))
        .setShardId(info.getProperties().getOrDefault(BookieSettings.SHARD_PROPERTY, ""));
  }

  @Override
  public CompletableFuture<Map<String, DiskSpace>> disks(List<Bookie> bookies) {
    return DiskQueries.query(
        client,
        bookies.stream()
            .filter(bookie -> bookie.getState() != BookieState.BOOKIE_STATE_GONE)
            .map(bookie -> BookieId.parse(bookie.getId()))
            .toList());
  }

  @Override
  public long changes() {
    return availableBookies.changes();
  }

  @Override
  public StoredReplicas countReplicas() throws InterruptedException {
    try {
      Ids ids = withTimeout(ids()).get();
      Map<BookieId, String> zones = zones(ids);
      ReplicaCount count =
          new ReplicaCount(
              Maps.filterKeys(zones, intact(ids)::contains),
              ids.all(),
              availableBookies.required(),
              plan(ids, zones));
      new Ledgers(client, settings.cluster()).forEach(count::add);
      return count.result();
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      throw new CoordinationException("cannot read the ledger metadata", e);
    }
  }

  /** The running bookies that report no problem. Blocks. */
  private Set<BookieId> intact(Ids ids) {
    return ids.running().stream()
        .filter(id -> withTimeout(findings(id).problem()).join().isEmpty())
        .collect(Collectors.toSet());
  }

  private Map<BookieId, String> zones(Ids ids) {
    Map<BookieId, String> zones = new HashMap<>();
    for (BookieId id : ids.running()) {
      zones.put(
          id, BookieZone.of(withTimeout(registration.getBookieServiceInfo(id)).join().getValue()));
    }
    return zones;
  }

  private ReplicaPlan plan(Ids ids, Map<BookieId, String> zones) {
    Quorum target =
        Quorum.writable(ids.all().size(), ids.writable().size(), true, availableBookies.setting())
            .orElse(Quorum.ONE);
    return new ReplicaPlan(zones, ids.writable(), target, availableBookies.isSettled());
  }

  @Override
  public void addReplicas(long bytesPerSecond, BooleanSupplier proceed)
      throws InterruptedException {
    long changes = changes();
    BooleanSupplier current = () -> proceed.getAsBoolean() && changes() == changes;
    Ledgers ledgers = new Ledgers(client, settings.cluster());
    try {
      Ids ids = withTimeout(ids()).get();
      ReplicaPlan plan = plan(ids, zones(ids));
      // Those with the fewest replicas first.
      Multimap<Integer, Long> pending = MultimapBuilder.treeKeys().arrayListValues().build();
      ledgers.forEach(ledger -> {
        plan.account(ledger);
        if (plan.isAbandoned(ledger) || plan.improved(ledger).isPresent()) {
          pending.put(ledger.getWriteQuorumSize(), ledger.getLedgerId());
        }
      });
      try (ReplicaCopier copier =
          new ReplicaCopier(client, ledgers, plan, bytesPerSecond, current)) {
        for (long ledgerId : pending.values()) {
          if (current.getAsBoolean()) {
            improve(copier, ledgerId);
          }
        }
      }
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      throw new CoordinationException("cannot read the ledger metadata", e);
    }
  }

  /** One damaged ledger must not hold back the others. */
  private static void improve(ReplicaCopier copier, long ledgerId) throws InterruptedException {
    try {
      copier.improve(ledgerId);
    } catch (ReplicationException | CompletionException e) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      if (!Ledgers.isMissing(e)) {
        log.warn(
            "Cannot add a replica to ledger {}; retrying later: {}",
            ledgerId,
            Errors.unwrap(e).toString());
      }
    }
  }

  /** Adds a timeout, because a request can hang while ZooKeeper is unreachable. */
  private static <T> CompletableFuture<T> withTimeout(CompletableFuture<T> future) {
    return future
        .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .exceptionallyCompose(thrown -> {
          Throwable failure = Errors.unwrap(thrown);
          return CompletableFuture.failedFuture(
              Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_UNSPECIFIED
                  ? new CoordinationException("cannot read the bookie metadata", failure)
                  : failure);
        });
  }

  @Override
  public CompletableFuture<Integer> remove(String id, boolean replace) {
    BookieId bookie;
    try {
      bookie = BookieId.parse(id);
    } catch (IllegalArgumentException malformed) {
      return CompletableFuture.failedFuture(
          Errors.invalid(
              ErrorReason.ERROR_REASON_BAD_NAME,
              "bookie_id",
              String.valueOf(malformed.getMessage())));
    }
    return withTimeout(ids())
        .thenCompose(ids ->
            withTimeout(requireGone(bookie, ids).thenCompose(removal::ledgersOn))
                .thenApplyAsync(
                    stored ->
                        removal.attempt(
                            bookie, replace, stored, intact(ids), ids.writable(), findings(bookie)),
                    BLOCKING));
  }

  private static CompletableFuture<BookieId> requireGone(BookieId bookie, Ids ids) {
    if (!ids.all().contains(bookie)) {
      return CompletableFuture.failedFuture(
          RegisteredBookies.unknown(bookie.toString(), names(ids.all())));
    }
    return ids.state(bookie) == BookieState.BOOKIE_STATE_GONE
        ? CompletableFuture.completedFuture(bookie)
        : CompletableFuture.failedFuture(BookieRemoval.live(bookie));
  }

  private static List<String> names(Set<BookieId> ids) {
    return ids.stream().map(BookieId::toString).sorted().toList();
  }
}
