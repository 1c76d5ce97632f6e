package org.tallyring.cli.option;

import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.PathText;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.output.Console;
import org.tallyring.storage.DirectoryStore;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.S3Location;
import org.tallyring.storage.S3Store;
import picocli.CommandLine.Option;

/** The {@code --endpoint} option, with which a command opens a directory or an S3 prefix. */
public final class EndpointOption {

  @Option(
      names = "--endpoint",
      paramLabel = "URL",
      description =
          "For s3://BUCKET/PREFIX: an S3-compatible server, such as https://s3.example:9000. Default: Amazon S3. Credentials come from the standard AWS sources, such as AWS_ACCESS_KEY_ID.")
  private @Nullable String endpoint;

  /**
   * Parses a location, and returns a way to open it.
   *
   * @param name the option or parameter that has the location
   */
  public Supplier<ObjectStore> store(String name, String location, Console console) {
    if (S3Location.isUrl(location)) {
      S3Location parsed = S3Location.parse(name, location, endpoint);
      return () -> S3Store.open(parsed, console::note);
    }
    requireAbsent();
    Path directory = PathText.parse(name, location);
    return () -> new DirectoryStore(directory);
  }

  /** Rejects the option, for a location that is not in S3. */
  public void requireAbsent() {
    if (endpoint != null) {
      throw CliException.usage("--endpoint needs a location of the form s3://BUCKET/PREFIX");
    }
  }

  /** The option as it was given, with a leading space; empty if it was not. */
  public String arguments() {
    return endpoint == null ? "" : " --endpoint " + endpoint;
  }
}
