package org.tallyring.cli.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.cli.console.CliException;

/** Parses the paths in arguments and settings. */
public final class PathText {

  /** One slash is enough, as in {@code file:/x}. A scheme of one letter is a Windows drive. */
  private static final Pattern SCHEME = Pattern.compile("[A-Za-z][A-Za-z0-9+.:-]+:/+");

  private PathText() {}

  /**
   * Parses a local path. {@link Path#of} alone takes {@code s3://bucket} for a relative path.
   *
   * @param name the option, parameter or setting
   * @throws CliException if the text is a URL or not a valid path
   */
  public static Path parse(String name, String text) {
    Matcher scheme = SCHEME.matcher(text);
    if (scheme.lookingAt()) {
      // The rest of a URL may contain a password.
      throw CliException.usage(name, scheme.group() + "...", "a local path, not a URL");
    }
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw CliException.usage(name, text, "a path: " + e.getReason());
    }
  }
}
