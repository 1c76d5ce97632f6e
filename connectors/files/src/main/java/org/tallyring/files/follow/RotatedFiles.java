package org.tallyring.files.follow;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Finds the rotated files of a log: those in its directory whose names extend its name.
 *
 * <p>A followed log reads what is left in them at its start and after each rotation. It rereads
 * them when a new line finds that the counts were restored, recreated or rolled back.
 */
public final class RotatedFiles {

  /**
   * One version of a rotated file.
   *
   * @param identity stays the same when the file is renamed
   */
  public record Version(Object identity, long size, FileTime modified) {}

  private static final Pattern ROTATED_NAME =
      Pattern.compile(".*[.-]\\d+(\\.(gz|bz2|xz|zst|zip))?");

  private static final Pattern SUFFIXES =
      Pattern.compile(
          "(?<=\\.[a-zA-Z]{1,9})([.-]\\d+)+(\\.(gz|bz2|xz|zst|zip))?$|\\.(gz|bz2|xz|zst|zip)$");

  private RotatedFiles() {}

  /** Removes what rotation and compression append to a name such as {@code orders.csv}. */
  public static String withoutSuffixes(String name) {
    return SUFFIXES.matcher(name).replaceFirst("");
  }

  /** Whether a name ends in a number or a date, as logrotate's names do. */
  public static boolean hasRotatedName(String name) {
    return ROTATED_NAME.matcher(name).matches();
  }

  /**
   * Lists the rotated files, oldest first. For {@code access.log}, examples are {@code
   * access.log.1} and {@code access.log-1201.gz}.
   */
  public static Map<Version, Path> of(Path log) throws IOException {
    String name = String.valueOf(log.getFileName());
    List<Map.Entry<Version, Path>> files = new ArrayList<>();
    try (DirectoryStream<Path> siblings =
        Files.newDirectoryStream(
            log.toAbsolutePath().getParent(),
            file -> isRotated(name, String.valueOf(file.getFileName())))) {
      for (Path file : siblings) {
        try {
          BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
          if (found.isRegularFile()) {
            Object identity = found.fileKey() == null ? file : found.fileKey();
            files.add(
                Map.entry(new Version(identity, found.size(), found.lastModifiedTime()), file));
          }
        } catch (NoSuchFileException renamed) {
          // A rotation is in progress. The next listing has the file.
        }
      }
    }
    files.sort(Comparator.comparing(file -> file.getKey().modified));
    Map<Version, Path> byAge = new LinkedHashMap<>();
    files.forEach(file -> byAge.put(file.getKey(), file.getValue()));
    return byAge;
  }

  private static boolean isRotated(String log, String name) {
    return name.length() > log.length() + 1
        && name.startsWith(log)
        && (name.charAt(log.length()) == '.' || name.charAt(log.length()) == '-')
        && Character.isDigit(name.charAt(log.length() + 1));
  }
}
