package org.tallyring.shardserver.disk;

import java.util.Map;

/**
 * Encodes what only a bookie knows about its disk as properties of its registration. BookKeeper's
 * protocol carries just the free and total space.
 */
public final class PublishedDisk {

  private static final String DIRECTORY = "disk.directory";
  private static final String STORED = "disk.stored";
  private static final String RESERVE = "disk.reserve";
  private static final String ALMOST_FULL = "disk.almost-full";

  private PublishedDisk() {}

  public static Map<String, String> encode(DiskSpace disk) {
    return Map.of(
        DIRECTORY, disk.directory(),
        STORED, Long.toString(disk.storedBytes()),
        RESERVE, Long.toString(disk.reserveBytes()),
        ALMOST_FULL, Boolean.toString(disk.isAlmostFull()));
  }

  public static DiskSpace decode(Map<String, String> properties, long free, long total) {
    String directory = properties.get(DIRECTORY);
    return directory == null
        ? new DiskSpace(free, total)
        : new DiskSpace(
            directory,
            free,
            total,
            Long.parseLong(properties.get(STORED)),
            Long.parseLong(properties.get(RESERVE)));
  }

  public static boolean isAlmostFull(Map<String, String> properties) {
    return Boolean.parseBoolean(properties.get(ALMOST_FULL));
  }
}
