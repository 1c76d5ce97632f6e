package org.tallyring.access;

import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A file of callers, one a line; lines that begin with {@code #} are comments. */
public final class CallerFile {

  /** So that whoever finds one somewhere knows what it opens. */
  private static final String TOKEN_PREFIX = "tallyring_";

  private static final int TOKEN_BYTES = 32;

  private static final String HEADING =
      "# Callers: name, roles, credential, optional expiry date (the first day on which it is rejected).";

  private final Path path;

  /** A file that may not exist yet. */
  public CallerFile(Path path) {
    this.path = path;
  }

  /**
   * Who is in it.
   *
   * @throws IllegalArgumentException if it cannot be read, or a line says nothing
   */
  public List<CallerLine> read() {
    List<CallerLine> callers = new ArrayList<>();
    Set<String> names = new HashSet<>();
    int number = 0;
    for (String line : lines()) {
      number++;
      if (isComment(line)) {
        continue;
      }
      try {
        CallerLine caller = CallerLine.parse(line);
        if (!names.add(caller.name())) {
          throw new IllegalArgumentException(
              "name: " + caller.name() + " (expected: unique in the file)");
        }
        callers.add(caller);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(path + ", line " + number + ": " + e.getMessage(), e);
      }
    }
    return callers;
  }

  private static boolean isComment(String line) {
    return line.isBlank() || line.stripLeading().startsWith("#");
  }

  private List<String> lines() {
    try {
      return Files.readAllLines(path);
    } catch (IOException e) {
      throw new IllegalArgumentException("callers: " + path + " (expected: a readable file)", e);
    }
  }

  /**
   * Makes a token for somebody new, and adds him.
   *
   * @return the token, which nobody can tell from the file
   * @throws IllegalArgumentException if the name is taken, or the file cannot be written
   */
  public String add(String name, List<Grant> grants, @Nullable LocalDate end) {
    byte[] secret = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(secret);
    String token = TOKEN_PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
    add(CallerLine.ofToken(name, grants, token, end));
    return token;
  }

  /**
   * Adds somebody new who shows a certificate.
   *
   * @param certificate a name in it
   */
  public void addCertificate(String name, List<Grant> grants, String certificate) {
    add(new CallerLine(name, grants, CallerLine.ofCertificate(certificate), null));
  }

  private void add(CallerLine added) {
    List<String> lines = new ArrayList<>();
    if (Files.exists(path)) {
      if (read().stream().anyMatch(each -> each.name().equals(added.name()))) {
        throw new IllegalArgumentException(
            "name: " + added.name() + " (expected: a name that is not already in " + path + ")");
      }
      lines.addAll(lines());
    } else {
      lines.add(HEADING);
    }
    lines.add(added.text());
    write(lines);
  }

  /**
   * Takes somebody out.
   *
   * @throws IllegalArgumentException if he is not in it
   */
  public void remove(String name) {
    if (read().stream().noneMatch(each -> each.name().equals(name))) {
      throw new IllegalArgumentException("name: " + name + " (expected: a caller in " + path + ")");
    }
    write(
        lines().stream()
            .filter(line -> isComment(line) || !CallerLine.parse(line).name().equals(name))
            .toList());
  }

  /** Servers read it at any time, so it is replaced as a whole. */
  private void write(List<String> lines) {
    Path written = path.resolveSibling(path.getFileName() + ".new");
    try {
      Path parent = path.toAbsolutePath().getParent();
      if (parent != null) {
        Files.createDirectories(parent);
      }
      Files.write(written, lines);
      if (Files.getFileStore(written).supportsFileAttributeView("posix")) {
        Files.setPosixFilePermissions(
            written,
            Files.exists(path)
                ? Files.getPosixFilePermissions(path)
                : PosixFilePermissions.fromString("rw-r-----"));
      }
      move(written);
    } catch (IOException e) {
      throw new IllegalArgumentException("callers: " + path + " (expected: a writable file)", e);
    }
  }

  private void move(Path written) throws IOException {
    try {
      Files.move(written, path, StandardCopyOption.ATOMIC_MOVE);
    } catch (AtomicMoveNotSupportedException e) {
      Files.move(written, path, StandardCopyOption.REPLACE_EXISTING);
    }
  }
}
