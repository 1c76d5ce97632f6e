package org.tallyring.mapping.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.tallyring.mapping.MappingException;
import org.tallyring.testkit.Seed;

/** Mutated formats and times fail only with the exceptions that callers report as bad input. */
final class TimeFormatFuzzTest {

  private static final List<String> SAMPLES =
      List.of(
          "iso|2026-01-02T03:04:05.678+01:00",
          "dmy|Fri, 2 Jan 2026 3:04:05 PM CET",
          "dmy|02/Jan/2026:03:04:05 +0100",
          "mdy|1/2/26 24:00",
          "yyyyMMdd'T'HHmmss|20260102T030405",
          "yyyy-MM-dd[ HH:mm VV]|2026-03-29 02:30 Europe/Berlin",
          "epoch_s|1767323045.5",
          "epoch_ns|1767323045000000000",
          "epoch_day|20000",
          "excel|46000.5");
  private static final List<String> INSERTS =
      List.of(
          "|0|9|999999999|9223372036854775807|+|-|.|,|:|/| |'|[|]|T|Z|e|p|y|S|W|٣".split("\\|"));

  private final Random random = new Random(Seed.get());

  @Test
  void aPatternThatBreaksTheJdkIsInvalid() {
    assertThatThrownBy(() -> TimeFormat.of("pdmy")).isInstanceOf(MappingException.class);
  }

  @Test
  void mutationsAreParsedOrRejected() {
    for (int round = 0; round < 20 * Integer.getInteger("fuzz.rounds", 30); round++) {
      ZoneId zone = ZoneId.of(random.nextBoolean() ? "Z" : "Europe/Berlin");
      for (String sample : SAMPLES) {
        String[] parts = sample.split("\\|", 2);
        String format = random.nextBoolean() ? null : mutate(parts[0], random.nextInt(2));
        String time = mutate(parts[1], random.nextInt(4));

        Throwable failure =
            catchThrowable(
                () -> TimeFormat.ofMessages(format, zone, null, random.nextBoolean()).millis(time));

        if (failure != null) {
          assertThat(failure)
              .as("%s as %s", time, format)
              .isInstanceOfAny(DateTimeException.class, MappingException.class);
        }
      }
    }
  }

  private String mutate(String text, int edits) {
    StringBuilder mutated = new StringBuilder(text);
    for (int i = 0; i < edits; i++) {
      int at = random.nextInt(mutated.length() + 1);
      mutated.replace(at, at + random.nextInt(4), INSERTS.get(random.nextInt(INSERTS.size())));
    }
    return mutated.toString();
  }
}
