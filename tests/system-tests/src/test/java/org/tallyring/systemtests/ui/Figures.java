package org.tallyring.systemtests.ui;

import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.LocalDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Computes the figures of the web UI from a list of events, without product code. */
record Figures(List<Event> events) {

  /** An increment at a local time. The amount is positive, and in cents for revenue. */
  record Event(LocalDateTime time, String metric, String key, String country, long amount) {}

  /** The time from {@code start}, inclusive, to {@code end}, exclusive. */
  record Period(LocalDateTime start, LocalDateTime end) {

    /** Splits it wherever an hour, day, week or month begins. */
    List<Period> steps(String step) {
      List<Period> steps = new ArrayList<>();
      for (LocalDateTime from = start; from.isBefore(end); ) {
        LocalDateTime day = from.truncatedTo(ChronoUnit.DAYS);
        LocalDateTime next =
            switch (step) {
              case "hour" -> from.truncatedTo(ChronoUnit.HOURS).plusHours(1);
              case "day" -> day.plusDays(1);
              case "week" -> day.with(DayOfWeek.MONDAY).plusWeeks(1);
              default -> day.withDayOfMonth(1).plusMonths(1);
            };
        steps.add(new Period(from, next.isBefore(end) ? next : end));
        from = next;
      }
      return steps;
    }

    Period weekBefore() {
      return new Period(start.minusWeeks(1), end.minusWeeks(1));
    }
  }

  static BigDecimal decimal(String metric, long amount) {
    return BigDecimal.valueOf(amount, metric.equals("revenue") ? 2 : 0);
  }

  /** An amount as the pages show it. */
  static String text(String metric, long amount) {
    BigDecimal number = decimal(metric, amount);
    return String.format(Locale.ROOT, "%,." + number.scale() + "f", number);
  }

  Figures where(Predicate<Event> filter) {
    return new Figures(events.stream().filter(filter).toList());
  }

  Figures in(Period period) {
    return where(
        event -> !event.time().isBefore(period.start()) && event.time().isBefore(period.end()));
  }

  Figures ofMetric(String metric) {
    return where(event -> event.metric().equals(metric));
  }

  Figures ofKey(String key) {
    return where(event -> event.key().equals(key));
  }

  long sum(String metric) {
    return ofMetric(metric).events().stream().mapToLong(Event::amount).sum();
  }

  String total(String metric) {
    return text(metric, sum(metric));
  }

  /** The keys or label values that have a count, highest first, and then by name. */
  List<Map.Entry<String, Long>> ranking(String metric, Function<Event, String> by) {
    return ofMetric(metric).events().stream()
        .collect(Collectors.groupingBy(by, TreeMap::new, Collectors.summingLong(Event::amount)))
        .entrySet()
        .stream()
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .toList();
  }

  Set<String> keys() {
    return events.stream().map(Event::key).collect(Collectors.toSet());
  }

  /** The keys with the first metric, and those that have the second one after it. */
  List<String> funnel(String first, String second) {
    Figures entered = ofMetric(first);
    Figures followed =
        ofMetric(second)
            .where(later ->
                entered.ofKey(later.key()).events().stream()
                    .anyMatch(event -> event.time().isBefore(later.time())));
    return List.of(text("", entered.keys().size()), text("", followed.keys().size()));
  }

  /** For each step with new keys, how many of them are active in it and in each later step. */
  List<String> cohorts(String metric, List<Period> steps) {
    Figures activity = ofMetric(metric);
    List<String> rows = new ArrayList<>();
    for (int first = 0; first < steps.size(); first++) {
      Set<String> known =
          activity.in(new Period(LocalDateTime.MIN, steps.get(first).start())).keys();
      Set<String> added =
          activity.in(steps.get(first)).where(event -> !known.contains(event.key())).keys();
      Figures cohort = activity.where(event -> added.contains(event.key()));
      if (!added.isEmpty()) {
        rows.add(
            IntStream.range(first, steps.size())
                .mapToObj(later -> text("", cohort.in(steps.get(later)).keys().size()))
                .collect(Collectors.joining("|")));
      }
    }
    return rows;
  }
}
