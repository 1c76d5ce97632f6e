package org.tallyring.shardserver.journal.placement;

import io.netty.util.HashedWheelTimer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.bookkeeper.client.BKException.BKNotEnoughBookiesException;
import org.apache.bookkeeper.client.BookiesHealthInfo;
import org.apache.bookkeeper.client.DefaultBookieAddressResolver;
import org.apache.bookkeeper.client.DistributionSchedule.WriteSet;
import org.apache.bookkeeper.client.EnsemblePlacementPolicy;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.feature.FeatureProvider;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.net.DNSToSwitchMapping;
import org.apache.bookkeeper.proto.BookieAddressResolver;
import org.apache.bookkeeper.stats.StatsLogger;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.disk.PublishedDisk;

/**
 * Adapts {@link ZoneSpread} to BookKeeper's placement policy interface. BookKeeper creates one per
 * client, including auto-recovery's. Thread-safe.
 *
 * <p>BookKeeper's rack-aware policy needs a script or table at each client to map hosts to racks.
 * Here each bookie publishes its own zone ({@link BookieZone}), so it is configured once, and two
 * bookies on one host may be in different zones.
 */
public final class ZonePlacement implements EnsemblePlacementPolicy {

  private final Random random = new Random();
  private volatile Predicate<BookieId> suspect = bookie -> false;
  private final ReadOrder reads = new ReadOrder(System::nanoTime, bookie -> suspect.test(bookie));
  private volatile Set<BookieId> writable = Set.of();
  private @Nullable RegistrationClient registration;
  private final ZoneSpread spread = new ZoneSpread(this::zone);

  /** Makes suspect bookies the last choice for new replicas and for reads. */
  public void avoid(Predicate<BookieId> isSuspect) {
    suspect = isSuspect;
  }

  /** Whether a bookie is currently the last choice. */
  public boolean avoids(BookieId bookie) {
    return suspect.test(bookie);
  }

  /** The bookies that are registered as writable. */
  public Set<BookieId> writable() {
    return writable;
  }

  private String zone(BookieId bookie) {
    return registration == null ? BookieZone.NONE : BookieZone.of(registration, bookie);
  }

  @Override
  public EnsemblePlacementPolicy initialize(
      ClientConfiguration configuration,
      Optional<DNSToSwitchMapping> racks,
      HashedWheelTimer timer,
      FeatureProvider features,
      StatsLogger stats,
      BookieAddressResolver addresses) {
    if (addresses instanceof DefaultBookieAddressResolver registered) {
      RegistrationClient client = registered.getRegistrationClient();
      registration = client;
      if (configuration.getClientRole().equals(ClientConfiguration.CLIENT_ROLE_SYSTEM)) {
        // This is auto-recovery, whose copies such a bookie rejects.
        avoid(bookie ->
            BookieZone.properties(client, bookie).filter(PublishedDisk::isAlmostFull).isPresent());
      }
    }
    return this;
  }

  @Override
  public void uninitalize() {}

  @Override
  public Set<BookieId> onClusterChanged(Set<BookieId> nowWritable, Set<BookieId> readOnly) {
    Set<BookieId> gone = new HashSet<>(writable);
    gone.removeAll(nowWritable);
    gone.removeAll(readOnly);
    writable = Set.copyOf(nowWritable);
    Set<BookieId> registered = new HashSet<>(nowWritable);
    registered.addAll(readOnly);
    reads.registered(registered);
    return gone;
  }

  @Override
  public PlacementResult<List<BookieId>> newEnsemble(
      int ensembleSize,
      int replicas,
      int acks,
      Map<String, byte[]> metadata,
      Set<BookieId> excluded)
      throws BKNotEnoughBookiesException {
    List<BookieId> ensemble = choose(excluded, List.of(), ensembleSize);
    return PlacementResult.of(ensemble, adherence(ensemble));
  }

  @Override
  public PlacementResult<BookieId> replaceBookie(
      int ensembleSize,
      int replicas,
      int acks,
      Map<String, byte[]> metadata,
      List<BookieId> ensemble,
      BookieId replaced,
      Set<BookieId> excluded)
      throws BKNotEnoughBookiesException {
    List<BookieId> others = new ArrayList<>(ensemble);
    others.remove(replaced);
    Set<BookieId> without = new HashSet<>(excluded);
    without.add(replaced);
    BookieId chosen = choose(without, others, 1).get(0);
    others.add(chosen);
    return PlacementResult.of(chosen, adherence(others));
  }

  private List<BookieId> choose(Set<BookieId> excluded, List<BookieId> existing, int count)
      throws BKNotEnoughBookiesException {
    Set<BookieId> candidates = new HashSet<>(writable);
    candidates.removeAll(excluded);
    List<BookieId> responsive = candidates.stream().filter(suspect.negate()).toList();
    List<BookieId> chosen = spread.choose(responsive, existing, count, random);
    if (chosen.size() < count) {
      // A suspect may only be slow, whereas a ledger without enough bookies fails.
      chosen = spread.choose(candidates, existing, count, random);
    }
    if (chosen.size() < count) {
      throw new BKNotEnoughBookiesException();
    }
    return chosen;
  }

  /** Whether an ensemble is spread over the zones as well as the writable bookies allow. */
  public boolean isSpread(List<BookieId> ensemble) {
    return spread.isSpread(ensemble, writable);
  }

  private PlacementPolicyAdherence adherence(List<BookieId> ensemble) {
    return isSpread(ensemble)
        ? PlacementPolicyAdherence.MEETS_STRICT
        : PlacementPolicyAdherence.FAIL;
  }

  @Override
  public PlacementPolicyAdherence isEnsembleAdheringToPlacementPolicy(
      List<BookieId> ensemble, int replicas, int acks) {
    return adherence(ensemble);
  }

  @Override
  public void registerSlowBookie(BookieId bookie, long entryId) {
    reads.slow(bookie);
  }

  @Override
  public WriteSet reorderReadSequence(
      List<BookieId> ensemble, BookiesHealthInfo health, WriteSet replicas) {
    return reads.sort(ensemble, health, replicas);
  }

  @Override
  public WriteSet reorderReadLACSequence(
      List<BookieId> ensemble, BookiesHealthInfo health, WriteSet replicas) {
    WriteSet all = reorderReadSequence(ensemble, health, replicas);
    all.addMissingIndices(ensemble.size());
    return all;
  }
}
