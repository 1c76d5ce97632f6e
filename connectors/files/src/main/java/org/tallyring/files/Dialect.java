package org.tallyring.files;

import com.google.common.collect.ImmutableList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The parsing decisions that depend on a whole file. A source stores them in the file's part name,
 * so that resuming and undoing read the counted lines as the first import did, however the file has
 * grown.
 *
 * @param quoting null to decide row by row
 * @param startsWithTotal whether the leading rows that are named like a total are skipped
 */
record Dialect(@Nullable Quoting quoting, boolean startsWithTotal) {

  static final Dialect DEFAULT = of(null);

  /** Every dialect, with the one that takes precedence first. */
  static final ImmutableList<Dialect> ALL =
      Stream.of(DEFAULT, of(Quoting.NONE), of(Quoting.DOUBLE))
          .flatMap(each -> Stream.of(each, each.withLeadingTotal()))
          .collect(ImmutableList.toImmutableList());

  static Dialect of(@Nullable Quoting quoting) {
    return new Dialect(quoting, false);
  }

  Dialect withLeadingTotal() {
    return new Dialect(quoting, true);
  }

  /** The end of the part name. */
  String suffix() {
    String quotes = quoting == null ? "" : quoting == Quoting.NONE ? "n" : "q";
    return CountedLines.CONTINUATION + quotes + (startsWithTotal ? "t" : "");
  }
}
