package org.tallyring.systemtests.chaos;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Retains the first violations of a continuous check, and prints them at once. Thread-safe. */
final class Differences {

  private static final int MAX_RETAINED = 30;

  private final List<String> first = new ArrayList<>();

  synchronized void add(String difference) {
    if (first.size() < MAX_RETAINED) {
      System.out.println("difference: at " + Instant.now() + ": " + difference);
      first.add(difference);
    }
  }

  synchronized List<String> first() {
    return List.copyOf(first);
  }
}
