package org.tallyring.client.recording;

import java.util.Arrays;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The labels of an increment. Every increment has its own instance, so they are built, compared and
 * hashed without a map. Immutable.
 */
public final class Labels {

  /** No labels. */
  public static final Labels NONE = new Labels(new String[0]);

  /** Alternating names and values, sorted by name. */
  private final String[] pairs;

  private final int hash;

  private Labels(String[] pairs) {
    this.pairs = pairs;
    int sum = 0;
    for (String text : pairs) {
      sum = 31 * sum + text.hashCode();
    }
    // Hash tables use the low bits.
    hash = sum ^ (sum >>> 15) ^ (sum >>> 7);
  }

  /** Returns a copy with a label added, replacing any label of the same name. */
  public Labels with(String name, String value) {
    int at = 0;
    while (at < pairs.length && pairs[at].compareTo(name) < 0) {
      at += 2;
    }
    int after = at < pairs.length && pairs[at].equals(name) ? at + 2 : at;
    String[] copy = new String[at + 2 + pairs.length - after];
    System.arraycopy(pairs, 0, copy, 0, at);
    copy[at] = name;
    copy[at + 1] = value;
    System.arraycopy(pairs, after, copy, at + 2, pairs.length - after);
    return new Labels(copy);
  }

  /** Whether there are no labels. */
  public boolean isEmpty() {
    return pairs.length == 0;
  }

  /** The values by name. */
  public SortedMap<String, String> toMap() {
    SortedMap<String, String> map = new TreeMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      map.put(pairs[i], pairs[i + 1]);
    }
    return Collections.unmodifiableSortedMap(map);
  }

  int size() {
    return pairs.length / 2;
  }

  /** The name at an index, in sort order. */
  String name(int label) {
    return pairs[2 * label];
  }

  String value(int label) {
    return pairs[2 * label + 1];
  }

  /** The approximate size, for the byte budget. */
  int bytes() {
    int bytes = 0;
    for (String text : pairs) {
      bytes += text.length();
    }
    return bytes;
  }

  /** Returns 0 if there are no labels. */
  @Override
  public int hashCode() {
    return hash;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return this == other
        || (other instanceof Labels that && hash == that.hash && Arrays.equals(pairs, that.pairs));
  }

  @Override
  public String toString() {
    return toMap().toString();
  }
}
