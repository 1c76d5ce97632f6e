package org.tallyring.cli.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The file with the name and the password with which shards log in to ZooKeeper. */
final class LoginFile {

  static final Setting<Optional<Path>> SETTING = Setting.file("zookeeper.login");

  private static final Pattern LOGIN = Pattern.compile("[^\\s:]+:\\S+");

  private LoginFile() {}

  /** What is in it; null if there is none. */
  static @Nullable String of(Configuration given) {
    Optional<Path> file = given.get(SETTING);
    if (file.isEmpty()) {
      return null;
    }
    try {
      String login = Files.readString(file.get()).strip();
      if (LOGIN.matcher(login).matches()) {
        return login;
      }
    } catch (IOException unreadable) {
      // Which is told as any other content is.
    }
    given.reject(SETTING, file.get(), "a file with NAME:PASSWORD on one line");
    return null;
  }
}
