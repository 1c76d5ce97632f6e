package org.tallyring.aggregator.web.http;

/** The body of a streamed response. After its end, the methods do nothing. Thread-safe. */
public interface ResponseStream {

  /** Writes bytes, and runs a task on the call's event loop once the connection has taken them. */
  void write(byte[] bytes, Runnable onWritten);

  void close();

  /** Breaks off the response, so that the client cannot take it for complete. */
  void abort();
}
