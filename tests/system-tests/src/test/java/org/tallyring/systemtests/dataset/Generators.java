package org.tallyring.systemtests.dataset;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Generates data sets from a fixed seed. Each set has the file format and the time span of a public
 * set, so that a test runs unchanged on either. No row comes from a public set.
 */
public final class Generators {

  private static final long SEED = 20_120_704;

  private Generators() {}

  /**
   * Generates a week of events in time order, with a burst on 2012-07-04, in the format of {@link
   * PublicDataSet#HIGGS}.
   */
  public static DataSet activity(int rows) {
    Random random = new Random(SEED);
    List<Instant> times = Stream.generate(() -> burstyTime(random)).limit(rows).sorted().toList();
    List<GeneratedEvent> events = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    for (Instant time : times) {
      String type = pick(random, "RT", "RT", "MT", "RE");
      String key = Integer.toString(zipf(random, 100_000));
      String user = Integer.toString(random.nextInt(rows));
      events.add(new GeneratedEvent(time, type, key, user));
      text.append(user + " " + key + " " + time.getEpochSecond() + " " + type + "\n");
    }
    return GeneratedDataSet.write("activity", PublicDataSet.HIGGS, events, text);
  }

  private static Instant burstyTime(Random random) {
    return switch (random.nextInt(10)) {
      case 0 -> time(random, "2012-07-04T09:00:00Z", Duration.ofHours(1));
      case 1, 2, 3, 4 -> time(random, "2012-07-04T00:00:00Z", Duration.ofDays(1));
      default -> time(random, "2012-07-01T00:00:00Z", Duration.ofDays(7));
    };
  }

  /**
   * Generates a year of unordered events, with quoted fields and optional regions and countries, in
   * the format of {@link PublicDataSet#DESKDROP}.
   */
  public static DataSet interactions() {
    Random random = new Random(SEED);
    List<GeneratedEvent> events = new ArrayList<>();
    StringBuilder text =
        new StringBuilder(
            "timestamp,eventType,contentId,personId,sessionId,userAgent,userRegion,userCountry\n");
    for (int row = 0; row < 30_000; row++) {
      Instant time = time(random, "2016-03-14T00:00:00Z", Duration.ofDays(351));
      String type = pick(random, "VIEW", "VIEW", "LIKE", "BOOKMARK", "FOLLOW", "COMMENT CREATED");
      // The odd multiplier spreads the ids over all signed 64-bit values.
      String key = Long.toString(zipf(random, 6_000) * 0x9E3779B97F4A7C15L);
      String user = Integer.toString(random.nextInt(2_000));
      String agent = pick(random, "", "Reader/1.0", "\"Browser/2.0 (Linux, x86_64)\"");
      String regionAndCountry =
          pick(random, ",", ",BR", "SP,BR", "SP,BR", "MG,BR", "RJ,BR", "NY,US", "CA,US", "ON,CA");
      events.add(new GeneratedEvent(time, type, key, user));
      text.append(time.getEpochSecond())
          .append(String.join(",", "", type, key, user, "session-" + row, agent, regionAndCountry))
          .append('\n');
    }
    return GeneratedDataSet.write("interactions", PublicDataSet.DESKDROP, events, text);
  }

  /**
   * Generates JSON lines whose keys have spaces, quotes and several scripts, in the format of
   * {@link PublicDataSet#WIKITICKER}.
   */
  public static DataSet edits() {
    Random random = new Random(SEED);
    List<GeneratedEvent> events = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    for (int row = 0; row < 4_000; row++) {
      Instant time =
          time(random, "2015-09-12T00:00:00Z", Duration.ofDays(1))
              .plusMillis(random.nextInt(1_000));
      String isNew = Boolean.toString(random.nextInt(10) == 0);
      // The last two titles sort differently in UTF-8 and in UTF-16.
      String title = pick(random, "Talk:Oak desk", "\"Quoted\", too", "Żółć", "Стол", "ｚ", "𠮷");
      String key = title + " " + zipf(random, 1_000);
      String user = "editor-" + random.nextInt(500);
      events.add(new GeneratedEvent(time, isNew, key, user));
      text.append(
          "{\"time\":\"%s\",\"city\":null,\"isNew\":%s,\"page\":\"%s\",\"user\":\"%s\"}\n"
              .formatted(time, isNew, key.replace("\"", "\\\""), user));
    }
    return GeneratedDataSet.write("edits", PublicDataSet.WIKITICKER, events, text);
  }

  /**
   * Generates an access log with one request target that is too long for a key, in the format of
   * {@link PublicDataSet#APACHE_LOGS}.
   */
  public static DataSet accessLog() {
    DateTimeFormatter logTime =
        DateTimeFormatter.ofPattern("dd/MMM/yyyy:HH:mm:ss Z", Locale.US).withZone(ZoneOffset.UTC);
    Random random = new Random(SEED);
    List<GeneratedEvent> events = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    for (int row = 0; row < 2_000; row++) {
      Instant time = time(random, "2015-05-17T00:00:00Z", Duration.ofDays(4));
      String method = pick(random, "GET", "GET", "GET", "HEAD", "POST");
      String target =
          row == 700
              ? "/" + "x".repeat(Truth.LONGEST_KEY_BYTES)
              : "/page/" + zipf(random, 500) + pick(random, "", "", "?q=oak%20desk&page=2");
      String client = "192.0.2." + random.nextInt(256);
      events.add(new GeneratedEvent(time, method, target, client));
      text.append(
          "%s - - [%s] \"%s %s HTTP/1.1\" 200 512 \"-\" \"Browser/2.0 (Linux)\"\n"
              .formatted(client, logTime.format(time), method, target));
    }
    return GeneratedDataSet.write("access-log", PublicDataSet.APACHE_LOGS, events, text);
  }

  /**
   * Generates sessions of several keys per line, without times and with CR LF line endings, in the
   * format of {@link PublicDataSet#BMS_WEBVIEW_2}.
   */
  public static DataSet sessions() {
    Random random = new Random(SEED);
    List<GeneratedEvent> events = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    for (int session = 1; session <= 2_000; session++) {
      List<String> keys =
          Stream.generate(() -> Integer.toString(zipf(random, 3_000)))
              .limit(1 + random.nextInt(8))
              .distinct()
              .toList();
      for (String key : keys) {
        events.add(new GeneratedEvent(null, "click", key, Integer.toString(session)));
      }
      text.append(String.join(" -1 ", keys)).append("\r\n");
    }
    return GeneratedDataSet.write("sessions", PublicDataSet.BMS_WEBVIEW_2, events, text);
  }

  /** Draws from 1 to {@code bound}, with a probability roughly proportional to 1 / value. */
  private static int zipf(Random random, int bound) {
    return (int) StrictMath.pow(bound, random.nextDouble());
  }

  private static Instant time(Random random, String start, Duration length) {
    return Instant.parse(start).plusSeconds(random.nextLong(length.toSeconds()));
  }

  private static String pick(Random random, String... values) {
    return values[random.nextInt(values.length)];
  }
}
