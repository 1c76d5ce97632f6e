package org.tallyring.systemtests.dataset;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Computes the expected results from a generator's events, without parsing the generated file. */
final class GeneratedTruth implements Truth {

  private static final Comparator<Map.Entry<String, Long>> RANK_ORDER =
      Map.Entry.<String, Long>comparingByValue(Comparator.reverseOrder())
          .thenComparing(
              entry -> entry.getKey().getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);

  private record UserGroup(String type, String scope, String at) {}

  private final List<GeneratedEvent> events;

  GeneratedTruth(List<GeneratedEvent> validEvents) {
    events = validEvents;
  }

  @Override
  public Map<String, Map<String, Long>> counts() {
    return countsOf(events.stream());
  }

  @Override
  public Map<String, List<String>> top20() {
    Map<String, List<String>> tops = new TreeMap<>();
    counts().forEach((metric, counts) -> tops.put(metric, top(counts, 20)));
    return tops;
  }

  /** Selects the day and the hour of the first, the middle and the last event. */
  @Override
  public Map<NamedWindow, List<String>> windows() {
    Map<NamedWindow, List<String>> tops = new LinkedHashMap<>();
    for (int index : List.of(0, events.size() / 2, events.size() - 1)) {
      for (String at : dayAndHour(events.get(index))) {
        countsOf(events.stream().filter(event -> dayAndHour(event).contains(at)))
            .forEach((metric, counts) -> tops.put(NamedWindow.of(at, metric), top(counts, 10)));
      }
    }
    return tops;
  }

  @Override
  public List<TypeUsers> users() {
    Map<UserGroup, Set<String>> users = new LinkedHashMap<>();
    for (GeneratedEvent event : events) {
      List<UserGroup> groups = new ArrayList<>(List.of(new UserGroup(event.type(), "all", "")));
      for (String at : dayAndHour(event)) {
        groups.add(new UserGroup(event.type(), NamedWindow.of(at, "").level(), at));
      }
      for (UserGroup group : groups) {
        users.computeIfAbsent(group, absent -> new HashSet<>()).add(event.user());
      }
    }
    List<TypeUsers> rows = new ArrayList<>();
    users.forEach(
        (group, ids) -> rows.add(new TypeUsers(group.type, group.scope, group.at, ids.size())));
    return rows;
  }

  private static List<String> dayAndHour(GeneratedEvent event) {
    Instant time = event.time();
    if (time == null) {
      return List.of();
    }
    String iso = time.toString();
    return List.of(iso.substring(0, iso.indexOf('T')), iso.substring(0, iso.indexOf(':')));
  }

  private static Map<String, Map<String, Long>> countsOf(Stream<GeneratedEvent> events) {
    return events.collect(
        groupingBy(
            GeneratedEvent::metric, TreeMap::new, groupingBy(GeneratedEvent::key, counting())));
  }

  private static List<String> top(Map<String, Long> counts, int k) {
    List<Map.Entry<String, Long>> rows =
        counts.entrySet().stream().sorted(RANK_ORDER).limit(k).toList();
    return IntStream.range(0, rows.size())
        .mapToObj(i -> (i + 1) + "\t" + rows.get(i).getKey() + "\t" + rows.get(i).getValue())
        .toList();
  }
}
