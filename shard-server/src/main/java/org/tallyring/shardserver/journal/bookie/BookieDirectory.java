package org.tallyring.shardserver.journal.bookie;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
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
import org.apache.bookkeeper.versioning.Versioned;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whose data are in a bookie's folder, and whether all of them are there.
 *
 * <p>BookKeeper keeps a cookie in each directory of a bookie and one in the cluster's metadata, so
 * that a bookie does not start on a wrong or an empty disk and answer that what it kept never was.
 * Its cookies hold the paths of the directories too, and it refuses them at any other path. Here
 * bookie, cluster and directories have to be right, and the path may be another one: {@link
 * #rename} writes it into the cookies before BookKeeper compares them. All of them are compared
 * without their paths, so it does no harm if a process ends while it writes them.
 */
final class BookieDirectory {

  private static final Logger log = LoggerFactory.getLogger(BookieDirectory.class);

  private static final String COOKIE = "VERSION";

  private final String id;
  private final ServerConfiguration keys;
  private final RegistrationManager registration;
  private final Cookie wanted;
  private final CookieFormat expected;
  private final Optional<Versioned<byte[]>> registered;

  /** The files in which cookies are or belong. */
  private final List<Path> files = new ArrayList<>();

  private BookieDirectory(ServerConfiguration keys, RegistrationManager registration)
      throws IOException, BookieException {
    this.id = keys.getBookieId();
    this.keys = keys;
    this.registration = registration;
    wanted = Cookie.generateCookie(keys).setInstanceId(registration.getClusterInstanceId()).build();
    expected = parse(wanted.toString());
    registered = registered();
    for (String journal : keys.getJournalDirNames()) {
      files.add(Path.of(journal, "current", COOKIE));
    }
    for (String ledgers : keys.getLedgerDirNames()) {
      files.add(Path.of(ledgers, "current", COOKIE));
    }
  }

  /**
   * Looks at a folder and changes nothing in it but what a first start that was cut short left.
   *
   * @throws IllegalStateException if it is another bookie's or another cluster's, or if something
   *     of it is missing
   */
  static BookieDirectory check(ServerConfiguration keys, RegistrationManager registration)
      throws IOException, BookieException {
    BookieDirectory folder = new BookieDirectory(keys, registration);
    folder.check();
    return folder;
  }

  private Optional<Versioned<byte[]>> registered() throws BookieException {
    try {
      return Optional.of(registration.readCookie(BookieId.parse(id)));
    } catch (CookieNotFoundException never) {
      return Optional.empty();
    }
  }

  private void check() throws IOException {
    List<Path> present = files.stream().filter(Files::exists).toList();
    for (Path file : present) {
      checkOwner(parse(Files.readString(file)), requireNonNull(file.getParent()));
    }
    if (registered.isPresent()) {
      checkOwner(
          parse(new String(registered.get().getValue(), UTF_8)),
          Path.of("the registration in ZooKeeper"));
      if (present.size() < files.size()) {
        List<Path> missing = new ArrayList<>(files);
        missing.removeAll(present);
        throw new IllegalStateException(
            "%s has no data of bookie %s, which is registered in the cluster. "
                    .formatted(missing.get(0).getParent(), id)
                + "Check that the disk is mounted and the path is correct. If"
                + " the data is lost, run `tally bookie remove "
                + id
                + "`, then start the bookie again");
      }
    } else {
      forgetFirstStart(present);
    }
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
    if (directories(cookie) != directories(expected)) {
      throw new IllegalStateException(
          "%s was created with %d ledger directories, but %d are configured"
              .formatted(where, directories(cookie), directories(expected)));
    }
  }

  /**
   * A first start writes the directories' cookies, then the registered one, then everything else.
   * Where nothing but cookies is, it was cut short in between.
   */
  private void forgetFirstStart(List<Path> present) throws IOException {
    for (Path file : files) {
      if (!isEmptyButForCookie(requireNonNull(file.getParent()))) {
        throw new IllegalStateException(
            "%s has data of bookie %s, which is not registered in the cluster."
                    .formatted(file.getParent(), id)
                + " If the bookie was removed, start it on an empty directory. If"
                + " ZooKeeper's data was lost, see docs/guides/disaster-recovery.md");
      }
    }
    for (Path file : present) {
      Files.delete(file);
    }
  }

  private static boolean isEmptyButForCookie(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return true;
    }
    try (Stream<Path> content = Files.list(directory)) {
      return content.allMatch(file -> file.endsWith(COOKIE));
    }
  }

  /** Whether all of its data were at this path when it was last used, by whatever name. */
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
      if (Files.exists(file)) {
        cookies.add(parse(Files.readString(file)));
      }
    }
    registered.ifPresent(cookie -> cookies.add(parse(new String(cookie.getValue(), UTF_8))));
    return cookies;
  }

  /** Writes the present path into the cookies that name another one. */
  void rename() throws IOException, BookieException {
    if (registered.isEmpty()) {
      return;
    }
    String text = wanted.toString();
    for (Path file : files) {
      if (!Files.readString(file).equals(text)) {
        replace(file, text);
      }
    }
    String before = new String(registered.get().getValue(), UTF_8);
    if (!before.equals(text)) {
      log.info(
          "Bookie {}: its data has moved from {} to {}",
          id,
          parse(before).getJournalDir(),
          expected.getJournalDir());
      wanted.writeToRegistrationManager(registration, keys, registered.get().getVersion());
    }
  }

  /** At any moment the file is there as a whole, be it the old or the new one. */
  private static void replace(Path file, String text) throws IOException {
    Path next = file.resolveSibling(COOKIE + ".next");
    try (FileOutputStream out = new FileOutputStream(next.toFile())) {
      out.write(text.getBytes(UTF_8));
      out.getFD().sync();
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /** Reads a cookie: a line with the version of its layout, then its fields. */
  private static CookieFormat parse(String text) {
    CookieFormat cookie = new CookieFormat();
    cookie.parseFromTextFormat(text.substring(text.indexOf('\n') + 1));
    return cookie;
  }

  private static String instance(CookieFormat cookie) {
    return cookie.hasInstanceId() ? cookie.getInstanceId() : "";
  }

  /** The paths follow their number. */
  private static int directories(CookieFormat cookie) {
    String paths = cookie.getLedgerDirs();
    return Integer.parseInt(paths.substring(0, paths.indexOf('\t')));
  }
}
