package org.tallyring.shardserver.engine.counts;

/** A sum of counts that does not fit in 64 bits: there is nothing to answer with. */
public final class CountOverflowException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public CountOverflowException() {
    super("the total overflows 64 bits. Query a shorter time range");
  }
}
