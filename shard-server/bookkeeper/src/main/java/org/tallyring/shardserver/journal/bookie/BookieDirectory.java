package org.tallyring.shardserver.journal.bookie;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.BookieException.CookieNotFoundException;
import org.apache.bookkeeper.bookie.Cookie;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.CookieFormat;
import org.apache.bookkeeper.versioning.Version;
import org.apache.bookkeeper.versioning.Versioned;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.transport.file.DurableFiles;

/**
 * Verifies that a data directory is complete and belongs to this bookie and cluster.
 *
 * <p>BookKeeper stores a cookie in each of a bookie's directories and in the cluster metadata, so
 * that a bookie cannot start on a wrong or empty disk and deny entries that it had stored. Cookies
 * also contain the directory paths, so BookKeeper rejects a directory that has moved. This class
 * checks the bookie id, the cluster and the number of directories, but allows a new path: {@link
 * #writeCookies} writes it into the cookies before BookKeeper compares them. The check ignores
 * paths, so a crash during that update is harmless. It also writes a new bookie's cookies, because
 * BookKeeper would not fsync them.
 */
final class BookieDirectory {

  private static final Logger log = LoggerFactory.getLogger(BookieDirectory.class);

  private static final String COOKIE = "VERSION";

  private final String id;
  private final ServerConfiguration conf;
  private final RegistrationManager registration;
  private final Cookie wanted;
  private final CookieFormat expected;
  private final Optional<Versioned<byte[]>> registered;

  /** The expected paths of the cookie files, whether or not they exist. */
  private final List<Path> files = new ArrayList<>();

  private BookieDirectory(ServerConfiguration conf, RegistrationManager registration)
      throws IOException, BookieException {
    this.id = conf.getBookieId();
    this.conf = conf;
    this.registration = registration;
    wanted = Cookie.generateCookie(conf).setInstanceId(registration.getClusterInstanceId()).build();
    expected = parse(wanted.toString());
    registered = registered();
    for (String journal : conf.getJournalDirNames()) {
      files.add(Path.of(journal, "current", COOKIE));
    }
    for (String ledgers : conf.getLedgerDirNames()) {
      files.add(Path.of(ledgers, "current", COOKIE));
    }
  }

  /**
   * Checks a directory, and changes nothing.
   *
   * @throws IllegalStateException if the directory is incomplete, or belongs to another bookie or
   *     cluster
   */
  static BookieDirectory check(ServerConfiguration conf, RegistrationManager registration)
      throws IOException, BookieException {
    BookieDirectory directory = new BookieDirectory(conf, registration);
    directory.check();
    return directory;
  }

  private Optional<Versioned<byte[]>> registered() throws BookieException {
    try {
      return Optional.of(registration.readCookie(BookieId.parse(id)));
    } catch (CookieNotFoundException notRegistered) {
      return Optional.empty();
    }
  }

  private void check() throws IOException {
    List<Path> present = files.stream().filter(Files::exists).toList();
    for (Path file : present) {
      if (!isBlank(file)) {
        checkOwner(parse(Files.readString(file)), requireNonNull(file.getParent()));
      } else if (registered.isPresent() && !isInPlace()) {
        throw new IllegalStateException(
            "%s is empty, so only its path shows whose data this is. Move the data of bookie %s back to where it last ran"
                .formatted(file, id));
      }
    }
    if (registered.isPresent()) {
      checkOwner(
          parse(new String(registered.get().getValue(), UTF_8)),
          Path.of("the registration in ZooKeeper"));
      if (present.size() < files.size()) {
        List<Path> missing = new ArrayList<>(files);
        missing.removeAll(present);
        throw new MissingDataException(
            "%s has no data of bookie %s, which is registered in the cluster. "
                    .formatted(missing.get(0).getParent(), id)
                + "Check that the disk is mounted and the path is correct. If"
                + " the data is lost, run `tally bookie replace "
                + id
                + "`, then start the bookie again");
      }
    } else {
      checkUnused();
    }
  }

  /** Up to 0.9.0, a power loss after the first start could leave it empty or filled with zeros. */
  private static boolean isBlank(Path cookie) throws IOException {
    return Files.readString(cookie).trim().isEmpty();
  }

  private void checkOwner(CookieFormat cookie, Path where) {
    if (!cookie.getBookieHost().equals(id)) {
      throw new IllegalStateException(
          "%s belongs to bookie %s, not %s. Check bookie.id and bookie.data-dir"
              .formatted(where, cookie.getBookieHost(), id));
    }
    if (!instance(cookie).equals(instance(expected))) {
      throw new IllegalStateException(
          "%s has data of another cluster (%s, not %s). Check zookeeper.connect."
                  .formatted(where, instance(cookie), instance(expected))
              + " If ZooKeeper was started on an empty directory, restore"
              + " its data (docs/guides/disaster-recovery.md)");
    }
    if (ledgerDirCount(cookie) != ledgerDirCount(expected)) {
      throw new IllegalStateException(
          "%s was created with %d ledger directories, but %d are configured"
              .formatted(where, ledgerDirCount(cookie), ledgerDirCount(expected)));
    }
  }

  /**
   * A first start writes the directory cookies, then the ZooKeeper cookie, then the data.
   * Directories that hold only cookies therefore mean that it was interrupted.
   */
  private void checkUnused() throws IOException {
    for (Path file : files) {
      if (!isEmptyButForCookie(requireNonNull(file.getParent()))) {
        throw new IllegalStateException(
            "%s has data of bookie %s, which is not registered in the cluster."
                    .formatted(file.getParent(), id)
                + " If the bookie was removed, start it on an empty directory. If"
                + " ZooKeeper's data was lost, see docs/guides/disaster-recovery.md");
      }
    }
  }

  private static boolean isEmptyButForCookie(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return true;
    }
    try (Stream<Path> content = Files.list(directory)) {
      return content.allMatch(file -> file.endsWith(COOKIE) || DurableFiles.isTemporary(file));
    }
  }

  /** Whether the data was in this same directory when last used, possibly under another path. */
  boolean isInPlace() throws IOException {
    for (CookieFormat cookie : cookies()) {
      if (!isSame(cookie.getJournalDir(), expected.getJournalDir())) {
        return false;
      }
    }
    return true;
  }

  private static boolean isSame(String before, String now) {
    try {
      return before.equals(now) || Files.isSameFile(Path.of(before), Path.of(now));
    } catch (IOException gone) {
      return false;
    }
  }

  private Set<CookieFormat> cookies() throws IOException {
    Set<CookieFormat> cookies = new HashSet<>();
    for (Path file : files) {
      if (Files.exists(file) && !isBlank(file)) {
        cookies.add(parse(Files.readString(file)));
      }
    }
    registered.ifPresent(cookie -> cookies.add(parse(new String(cookie.getValue(), UTF_8))));
    return cookies;
  }

  /** Writes the cookies that are missing, blank or have other paths: the one in ZooKeeper last. */
  void writeCookies() throws IOException, BookieException {
    String text = wanted.toString();
    for (Path file : files) {
      if (!Files.exists(file) || !Files.readString(file).equals(text)) {
        DurableFiles.write(file, text);
      }
    }
    if (registered.isEmpty()) {
      wanted.writeToRegistrationManager(registration, conf, Version.NEW);
      return;
    }
    String before = new String(registered.get().getValue(), UTF_8);
    if (!before.equals(text)) {
      log.info(
          "Bookie {}: its data has moved from {} to {}",
          id,
          parse(before).getJournalDir(),
          expected.getJournalDir());
      wanted.writeToRegistrationManager(registration, conf, registered.get().getVersion());
    }
  }

  /** Parses a cookie: a line with the layout version, followed by the fields. */
  private static CookieFormat parse(String text) {
    CookieFormat cookie = new CookieFormat();
    cookie.parseFromTextFormat(text.substring(text.indexOf('\n') + 1));
    return cookie;
  }

  private static String instance(CookieFormat cookie) {
    return cookie.hasInstanceId() ? cookie.getInstanceId() : "";
  }

  /** The field is a count followed by the tab-separated paths. */
  private static int ledgerDirCount(CookieFormat cookie) {
    String paths = cookie.getLedgerDirs();
    return Integer.parseInt(paths.substring(0, paths.indexOf('\t')));
  }
}
