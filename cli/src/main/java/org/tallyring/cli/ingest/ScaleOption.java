package org.tallyring.cli.ingest;

import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.namespace.Decimals;
import picocli.CommandLine.Option;

/** The scale of the metrics that an import creates. */
final class ScaleOption {

  @Option(
      names = "--scale",
      paramLabel = "N",
      description =
          "Digits after the decimal point, 0 to 6, of the metrics that --create makes. Default: those of --delta in a file, 0 for a stream.")
  private @Nullable Integer scale;

  /** Returns null if it is not given. */
  @Nullable Integer scale() {
    if (scale != null && (scale < 0 || scale > Decimals.MAX_SCALE)) {
      throw CliException.usage("--scale", scale, "0 to " + Decimals.MAX_SCALE);
    }
    return scale;
  }
}
