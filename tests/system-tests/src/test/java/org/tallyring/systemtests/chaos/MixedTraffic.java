package org.tallyring.systemtests.chaos;

import java.util.ArrayList;
import java.util.List;

/** Alternates between two streams, which must not share keys or metrics. */
public final class MixedTraffic implements Traffic {

  private final Traffic[] parts;
  private final int[][] keyIndexes;
  private final int[] metricOffsets;
  private final List<String> keys = new ArrayList<>();
  private final List<String> metrics = new ArrayList<>();
  private int turn;

  public MixedTraffic(Traffic first, Traffic second) {
    parts = new Traffic[] {first, second};
    keyIndexes = new int[][] {new int[first.keys().size()], new int[second.keys().size()]};
    // Interleaves the keys, so that the hot keys of both streams come first.
    for (int i = 0; i < Math.max(keyIndexes[0].length, keyIndexes[1].length); i++) {
      for (int part = 0; part < parts.length; part++) {
        if (i < keyIndexes[part].length) {
          keyIndexes[part][i] = keys.size();
          keys.add(parts[part].keys().get(i));
        }
      }
    }
    metricOffsets = new int[] {0, first.metrics().size()};
    metrics.addAll(first.metrics());
    metrics.addAll(second.metrics());
  }

  @Override
  public List<String> keys() {
    return keys;
  }

  @Override
  public List<String> metrics() {
    return metrics;
  }

  @Override
  public Step next() {
    int part = turn;
    turn = 1 - turn;
    Step step = parts[part].next();
    return new Step(
        keyIndexes[part][step.key()],
        metricOffsets[part] + step.metric(),
        step.delta(),
        step.timeMillis());
  }
}
