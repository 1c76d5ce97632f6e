package org.tallyring.files;

import com.google.common.base.Splitter;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.follow.LogPart;
import org.tallyring.mapping.RowTimes;

/**
 * What the cluster remembers about the import of one file, besides its positions. It is stored as
 * the name of the source part, so it is written, restored and deleted together with the counts.
 *
 * @param file identifies the start of the file; see {@link LogPart}
 * @param options see {@link ReplayPlan#fingerprint}; null if the name has only the file, as those
 *     from storage format 9 and earlier do
 * @param copy 0 unless the import had {@code --again}; a later copy has a higher number
 * @param command of a copy, identifies the files of its command, and its place among them
 * @param began the time of the import; null if no row needs it
 * @param length the end of the last row that the import was to count
 */
record ImportName(
    String file,
    @Nullable Long options,
    RowTimes times,
    long copy,
    long command,
    @Nullable Long began,
    long length,
    RowSketch sketch) {

  private static final String SEPARATOR = "~";

  private static final Pattern SYNTAX =
      Pattern.compile("[0-9]+-[0-9a-f]{32}((~(-?[0-9a-z]{1,12})?){8}~[-_0-9A-Za-z]*)?");

  /** Parses the name of a part, without its dialect. Returns empty if it names no file. */
  static Optional<ImportName> parse(String text) {
    if (!SYNTAX.matcher(text).matches()) {
      return Optional.empty();
    }
    List<String> fields = Splitter.on(SEPARATOR).splitToList(text);
    if (fields.size() == 1) {
      return Optional.of(new ImportName(text, null, RowTimes.NONE, 0, 0, null, 0, RowSketch.NONE));
    }
    return Optional.of(
        new ImportName(
            fields.get(0),
            optional(fields.get(1)),
            new RowTimes(
                optional(fields.get(2)), optional(fields.get(3)), optional(fields.get(4)), false),
            Long.parseLong(fields.get(5), Character.MAX_RADIX),
            Long.parseLong(fields.get(6), Character.MAX_RADIX),
            optional(fields.get(7)),
            Long.parseLong(fields.get(8), Character.MAX_RADIX),
            RowSketch.parse(fields.get(9))));
  }

  private static @Nullable Long optional(String text) {
    return text.isEmpty() ? null : Long.valueOf(text, Character.MAX_RADIX);
  }

  String text() {
    if (options == null) {
      return file;
    }
    return Stream.<@Nullable Long>of(
            options, times.at(), times.start(), times.end(), copy, command, began, length)
        .map(number -> number == null ? "" : Long.toString(number, Character.MAX_RADIX))
        .collect(Collectors.joining(SEPARATOR, file + SEPARATOR, SEPARATOR + sketch.text()));
  }

  /** Whether a plan counts the same rows in the same way, as far as the name shows. */
  boolean fits(ReplayPlan plan) {
    RowTimes given = plan.columns().rows().times();
    return options == null
        || (options == plan.fingerprint()
            && Objects.equals(times.at(), given.at())
            && Objects.equals(times.start(), given.start())
            && Objects.equals(times.end(), given.end()));
  }
}
