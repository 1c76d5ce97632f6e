package org.tallyring.aggregator.web.http;

import java.util.Map;
import org.tallyring.rpc.call.Transport;
import org.tallyring.transport.round.Scheduler;

/** The connection's side of a {@link RestCall}. */
public interface RestTransport extends Transport {

  /** All headers of the request. */
  Iterable<Map.Entry<String, String>> headers();

  /** Sends the response. A second one only ends a streamed body. */
  void respond(RestResponse response);

  @Override
  Scheduler executor();
}
