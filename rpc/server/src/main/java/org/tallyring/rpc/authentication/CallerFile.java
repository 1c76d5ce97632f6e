package org.tallyring.rpc.authentication;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.transport.file.DurableFiles;

/** Reads and edits the callers file: one caller per line, and {@code #} starts a comment line. */
public final class CallerFile {

  /** Makes a leaked token recognizable. */
  private static final String TOKEN_PREFIX = "tallyring_";

  private static final int TOKEN_BYTES = 32;

  private static final String HEADER =
      "# Callers: name, roles, credential, optional expiry date (the first day on which it is rejected).";

  private static final int MAX_CALLERS = 50_000;

  private final Path path;

  /**
   * The last valid content. Servers poll the file, so a read parses only the lines that are new.
   */
  private String content = "";

  private Map<String, CallerLine> parsed = Map.of();
  private List<CallerLine> callers = List.of();

  /** The file need not exist yet. */
  public CallerFile(Path path) {
    this.path = path;
  }

  /**
   * Returns all callers in the file.
   *
   * @throws IllegalArgumentException if the file is unreadable or has an invalid line
   */
  public synchronized List<CallerLine> read() {
    String text = text();
    if (text.equals(content)) {
      return callers;
    }
    Map<String, CallerLine> byLine = new LinkedHashMap<>();
    Set<String> names = new HashSet<>();
    int lineNumber = 0;
    for (String line : text.lines().toList()) {
      lineNumber++;
      if (isComment(line)) {
        continue;
      }
      try {
        CallerLine caller =
            Objects.requireNonNullElseGet(parsed.get(line), () -> CallerLine.parse(line));
        if (!names.add(caller.name())) {
          throw new IllegalArgumentException(
              "name: " + caller.name() + " (expected: unique in the file)");
        }
        byLine.put(line, caller);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(
            path + ", line " + lineNumber + ": " + e.getMessage(), e);
      }
    }
    content = text;
    parsed = byLine;
    callers = List.copyOf(byLine.values());
    return callers;
  }

  private static boolean isComment(String line) {
    return line.isBlank() || line.stripLeading().startsWith("#");
  }

  private String text() {
    try {
      return Files.readString(path);
    } catch (IOException e) {
      throw new IllegalArgumentException("callers: " + path + " (expected: a readable file)", e);
    }
  }

  /**
   * Adds a caller with a new random token.
   *
   * @return the token, of which the file stores only the hash
   * @throws IllegalArgumentException if the name is taken, or the file is full or cannot be written
   */
  public String add(String name, List<Grant> grants, @Nullable LocalDate end) {
    byte[] secret = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(secret);
    String token = TOKEN_PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
    add(CallerLine.ofToken(name, grants, token, end));
    return token;
  }

  /**
   * Adds a caller that authenticates with a client certificate.
   *
   * @param certificate its common name or one of its subject alternative names
   */
  public void addCertificate(String name, List<Grant> grants, String certificate) {
    add(new CallerLine(name, grants, CallerLine.ofCertificate(certificate), null));
  }

  private synchronized void add(CallerLine added) {
    List<String> lines = new ArrayList<>();
    if (Files.exists(path)) {
      if (read().stream().anyMatch(each -> each.name().equals(added.name()))) {
        throw new IllegalArgumentException(
            "name: " + added.name() + " (expected: a name that is not already in " + path + ")");
      }
      if (callers.size() >= MAX_CALLERS) {
        throw new IllegalArgumentException(
            path
                + " has reached the limit of "
                + MAX_CALLERS
                + " callers. Revoke one, or use JWTs");
      }
      content.lines().forEach(lines::add);
    } else {
      lines.add(HEADER);
    }
    lines.add(added.text());
    write(lines);
  }

  /**
   * Removes a caller.
   *
   * @throws IllegalArgumentException if the file has no such caller
   */
  public synchronized void remove(String name) {
    if (read().stream().noneMatch(each -> each.name().equals(name))) {
      throw new IllegalArgumentException("name: " + name + " (expected: a caller in " + path + ")");
    }
    write(
        content
            .lines()
            .filter(line -> isComment(line) || !CallerLine.parse(line).name().equals(name))
            .toList());
  }

  /**
   * Runs an edit under a lock, so that concurrent processes do not overwrite each other's changes.
   * The lock is a separate file, because an edit replaces this one.
   */
  public <T> T locked(Supplier<T> edit) {
    Path lock = path.toAbsolutePath().resolveSibling(path.getFileName() + ".lock");
    // A file lock does not exclude the threads of its own process.
    synchronized (CallerFile.class) {
      try {
        DurableFiles.createDirectories(Objects.requireNonNull(lock.getParent()));
        try (var channel =
            FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
          channel.lock();
          return edit.get();
        }
      } catch (IOException e) {
        throw new IllegalArgumentException("callers: " + lock + " (expected: a writable file)", e);
      }
    }
  }

  /** Replaces the file atomically, because servers may read it at any time. */
  private void write(List<String> lines) {
    String text =
        lines.stream().map(line -> line + System.lineSeparator()).collect(Collectors.joining());
    try {
      String permissions =
          Files.exists(path) && Files.getFileStore(path).supportsFileAttributeView("posix")
              ? PosixFilePermissions.toString(Files.getPosixFilePermissions(path))
              : "rw-r-----";
      DurableFiles.write(path, text.getBytes(StandardCharsets.UTF_8), permissions);
    } catch (IOException e) {
      throw new IllegalArgumentException("callers: " + path + " (expected: a writable file)", e);
    }
  }
}
