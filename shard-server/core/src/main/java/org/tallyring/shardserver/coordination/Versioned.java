package org.tallyring.shardserver.coordination;

/**
 * A stored value with the version that a compare-and-set must expect.
 *
 * @param version {@value #ABSENT} if nothing is stored yet
 * @param value the default instance if nothing is stored yet
 */
public record Versioned<T>(int version, T value) {

  /** The version of a missing value; a compare-and-set that expects it creates the value. */
  public static final int ABSENT = -1;
}
