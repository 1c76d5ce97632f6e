package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.docs.DocService;
import org.jspecify.annotations.Nullable;

/**
 * Initializes Armeria's {@link DocService} on first use, which saves about 0.3 s of CPU time at
 * startup. Thread-safe.
 */
final class LazyDocService extends SimpleDecoratingHttpService {

  /** The configuration to initialize the delegate with; null once that is done. */
  private @Nullable ServiceConfig pendingConfig;

  LazyDocService() {
    super(new DocService());
  }

  @Override
  public synchronized void serviceAdded(ServiceConfig config) {
    pendingConfig = config;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
    initialize();
    return unwrap().serve(context, request);
  }

  private synchronized void initialize() throws Exception {
    if (pendingConfig != null) {
      unwrap().serviceAdded(pendingConfig);
      pendingConfig = null;
    }
  }
}
