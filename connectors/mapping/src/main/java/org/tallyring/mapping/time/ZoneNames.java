package org.tallyring.mapping.time;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableSetMultimap;
import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;
import java.util.stream.Stream;

/**
 * Resolves zone abbreviations such as CET. It adds those that Java's locale data lacks, such as
 * SGT, from {@code zone-names.txt}.
 */
final class ZoneNames {

  /** A zone's standard time, or its daylight saving time. */
  private record Season(ZoneId zone, boolean daylightSaving) {

    /** Has one time unless the zone was in its other season, also in the repeated hour. */
    Stream<Instant> instants(LocalDateTime local) {
      ZonedDateTime time = local.atZone(zone);
      return Stream.of(time.withEarlierOffsetAtOverlap(), time.withLaterOffsetAtOverlap())
          .map(ZonedDateTime::toInstant)
          .filter(each -> zone.getRules().isDaylightSavings(each) == daylightSaving)
          .limit(1);
    }
  }

  private static final ImmutableSetMultimap<String, Season> BY_NAME = load();

  private ZoneNames() {}

  /** Whether some zone has this abbreviation, given in upper case. */
  static boolean isKnown(String name) {
    return BY_NAME.containsKey(name);
  }

  /**
   * Resolves a time with an abbreviation of the given zone.
   *
   * @throws ZoneNameException if the zone did not use it at that time
   */
  static Instant inZone(String name, LocalDateTime time, ZoneId zone) {
    return ofZone(name, time, zone)
        .findFirst()
        .orElseThrow(() -> new ZoneNameException(name, zone));
  }

  /**
   * As {@link #inZone}, but also accepts the abbreviation of other zones if they all agree on the
   * offset.
   */
  static Instant inAnyZone(String name, LocalDateTime time, ZoneId preferred) {
    return ofZone(name, time, preferred)
        .findFirst()
        .orElseGet(() -> {
          List<Instant> meanings =
              BY_NAME.get(name).stream().flatMap(each -> each.instants(time)).distinct().toList();
          if (meanings.size() != 1) {
            throw new ZoneNameException(name, preferred);
          }
          return meanings.getFirst();
        });
  }

  private static Stream<Instant> ofZone(String name, LocalDateTime time, ZoneId zone) {
    return Stream.of(new Season(zone, false), new Season(zone, true))
        .filter(season -> BY_NAME.containsEntry(name, season))
        .flatMap(season -> season.instants(time))
        .sorted();
  }

  private static ImmutableSetMultimap<String, Season> load() {
    ImmutableSetMultimap.Builder<String, Season> names = ImmutableSetMultimap.builder();
    for (String id : ZoneId.getAvailableZoneIds()) {
      ZoneId zone = ZoneId.of(id);
      for (boolean daylightSaving : List.of(false, true)) {
        names.put(
            TimeZone.getTimeZone(zone)
                .getDisplayName(daylightSaving, TimeZone.SHORT, Locale.ENGLISH),
            new Season(zone, daylightSaving));
      }
    }
    for (String line : additions()) {
      List<String> words = Splitter.on(' ').splitToList(line);
      for (String id : words.subList(2, words.size())) {
        names.put(words.get(0), new Season(ZoneId.of(id), false));
        names.put(words.get(1), new Season(ZoneId.of(id), true));
      }
    }
    return names.build();
  }

  private static List<String> additions() {
    try {
      return Resources.readLines(
              Resources.getResource(ZoneNames.class, "zone-names.txt"), StandardCharsets.UTF_8)
          .stream()
          .filter(line -> !line.startsWith("#"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
