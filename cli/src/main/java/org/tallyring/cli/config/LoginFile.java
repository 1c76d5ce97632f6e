package org.tallyring.cli.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the shards' ZooKeeper credentials from a file that contains {@code NAME:PASSWORD}. */
final class LoginFile {

  static final Setting<Optional<Path>> SETTING = Setting.file("zookeeper.login");

  private static final Pattern LOGIN = Pattern.compile("[^\\s:]+:\\S+");

  private LoginFile() {}

  /** Returns the credentials; null if no file is set, or after recording an error. */
  static @Nullable String of(Configuration settings) {
    Optional<Path> file = settings.get(SETTING);
    if (file.isEmpty()) {
      return null;
    }
    try {
      String login = Files.readString(file.get()).strip();
      if (LOGIN.matcher(login).matches()) {
        return login;
      }
    } catch (IOException unreadable) {
      // Reported below, like malformed content.
    }
    settings.reject(SETTING, file.get(), "a file with NAME:PASSWORD on one line");
    return null;
  }
}
