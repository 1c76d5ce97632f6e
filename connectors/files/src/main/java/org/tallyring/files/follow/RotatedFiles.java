package org.tallyring.files.follow;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Finds the earlier files of a log, which stand beside it under longer names. */
public final class RotatedFiles {

  private record Aged(Path path, FileTime modified) {}

  private RotatedFiles() {}

  /**
   * Those of {@code access.log}, such as {@code access.log.1} and {@code access.log-1201.gz};
   * oldest first.
   */
  public static List<Path> of(Path log) throws IOException {
    Path folder = log.toAbsolutePath().getParent();
    String name = String.valueOf(log.getFileName());
    List<Aged> files = new ArrayList<>();
    try (DirectoryStream<Path> beside =
        Files.newDirectoryStream(
            folder, file -> isRotated(name, String.valueOf(file.getFileName())))) {
      for (Path file : beside) {
        if (Files.isRegularFile(file)) {
          files.add(new Aged(file, Files.getLastModifiedTime(file)));
        }
      }
    }
    files.sort(Comparator.comparing(Aged::modified));
    return files.stream().map(Aged::path).toList();
  }

  private static boolean isRotated(String log, String name) {
    return name.length() > log.length() + 1
        && name.startsWith(log)
        && (name.charAt(log.length()) == '.' || name.charAt(log.length()) == '-')
        && Character.isDigit(name.charAt(log.length() + 1));
  }
}
