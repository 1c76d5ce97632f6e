package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.docs.DocService;
import org.jspecify.annotations.Nullable;

/**
 * The pages that describe all services. What is in them is put together when somebody looks at them
 * for the first time: at each start it would keep a core busy for a third of a second. Thread-safe.
 */
final class LazyDocService extends SimpleDecoratingHttpService {

  /** Where the pages are in the server; null when they know it. */
  private @Nullable ServiceConfig place;

  LazyDocService() {
    super(new DocService());
  }

  @Override
  public synchronized void serviceAdded(ServiceConfig config) {
    place = config;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    describe();
    return unwrap().serve(context, request);
  }

  private synchronized void describe() throws Exception {
    if (place != null) {
      unwrap().serviceAdded(place);
      place = null;
    }
  }
}
