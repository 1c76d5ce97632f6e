package org.tallyring.cli.option;

import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.UnsupportedCharsetException;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import picocli.CommandLine.Option;

/** The {@code --encoding} option. */
public final class EncodingOption {

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description =
          "The character encoding, for example windows-1251. Default: detected among"
              + " UTF-8, UTF-16 and windows-1252.")
  private @Nullable String encoding;

  /**
   * Returns the charset, or null to detect it.
   *
   * @throws CliException if the name is unknown
   */
  public @Nullable Charset charset() {
    if (encoding == null) {
      return null;
    }
    try {
      return Charset.forName(encoding);
    } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
      throw CliException.usage(
          "--encoding", encoding, "a name such as UTF-8, windows-1252, GBK or Shift_JIS");
    }
  }
}
