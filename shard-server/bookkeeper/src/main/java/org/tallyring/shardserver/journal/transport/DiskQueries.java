package org.tallyring.shardserver.journal.transport;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.net.BookieId;
import org.tallyring.shardserver.disk.BookieDisks;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.disk.PublishedDisk;
import org.tallyring.shardserver.journal.placement.BookieZone;

/** Requests the disk space of bookies. */
public final class DiskQueries {

  private static final long TIMEOUT_SECONDS = 2;

  /** The flags of a bookie info request for total and free disk space. */
  private static final long TOTAL_AND_FREE_SPACE = 0b11;

  private DiskQueries() {}

  /** Never fails: the result is empty if the bookie does not respond. */
  public static CompletableFuture<Optional<DiskSpace>> query(BookKeeper client, BookieId bookie) {
    CompletableFuture<Optional<DiskSpace>> disk = new CompletableFuture<>();
    client
        .getClientCtx()
        .getBookieClient()
        .getBookieInfo(
            bookie,
            TOTAL_AND_FREE_SPACE,
            (code, info, context) ->
                disk.complete(
                    code == BKException.Code.OK
                        ? Optional.of(
                            withReserve(
                                client, bookie, info.getFreeDiskSpace(), info.getTotalDiskSpace()))
                        : Optional.empty()),
            bookie);
    return disk.completeOnTimeout(Optional.empty(), TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Never fails: the result has the bookies that respond, by id. */
  public static CompletableFuture<Map<String, DiskSpace>> query(
      BookKeeper client, Collection<BookieId> bookies) {
    Map<String, DiskSpace> reports = new ConcurrentHashMap<>();
    return CompletableFuture.allOf(
            bookies.stream()
                .map(id ->
                    query(client, id)
                        .thenAccept(
                            found -> found.ifPresent(disk -> reports.put(id.toString(), disk))))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> reports);
  }

  private static DiskSpace withReserve(BookKeeper client, BookieId bookie, long free, long total) {
    return BookieZone.properties(client.getMetadataClientDriver().getRegistrationClient(), bookie)
        .map(properties -> PublishedDisk.decode(properties, free, total))
        // An expired session empties the cache, which must not stop increments.
        .orElse(
            new DiskSpace(
                DiskSpace.UNKNOWN_DIRECTORY, free, total, 0, DiskSpace.reserveFor(0, total)));
  }

  /** Updates {@code disks} from the writable bookies. Blocks until they respond or time out. */
  public static void update(BookieDisks disks, BookKeeper client, Set<BookieId> writable) {
    disks.update(names(writable), query(client, writable).join());
  }

  public static Set<String> names(Collection<BookieId> bookies) {
    return bookies.stream().map(BookieId::toString).collect(Collectors.toSet());
  }
}
