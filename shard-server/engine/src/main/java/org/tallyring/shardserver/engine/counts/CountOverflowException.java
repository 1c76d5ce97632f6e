package org.tallyring.shardserver.engine.counts;

/** Thrown when a query's sum of counts overflows 64 bits. */
public final class CountOverflowException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public CountOverflowException() {
    super("the total overflows 64 bits. Query a shorter time range");
  }
}
