package org.tallyring.client;

import java.util.Iterator;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.v1.AttributeUpdate;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceStub;
import org.tallyring.proto.v1.SetAttributesRequest;
import org.tallyring.proto.v1.SetAttributesResponse;

/** Sends any number of attribute updates, one request at a time, so that they apply in order. */
final class AttributeCalls {
  private static final int REQUEST_BYTES = 1 << 20;

  private AttributeCalls() {}

  static AttributesResult set(Reader reader, Iterable<Attributes> updates) {
    long applied = 0;
    long stale = 0;
    for (Iterator<Attributes> rest = updates.iterator(); rest.hasNext(); ) {
      SetAttributesRequest.Builder request =
          SetAttributesRequest.newBuilder().setNamespace(reader.namespace());
      for (int bytes = 0;
          rest.hasNext()
              && bytes < REQUEST_BYTES
              && request.getUpdatesCount() < AttributeRules.MAX_UPDATES; ) {
        AttributeUpdate update = rest.next().toProto();
        bytes += update.getSerializedSize();
        request.addUpdates(update);
      }
      SetAttributesResponse response =
          reader.change(
              new ReadRequest<SetAttributesResponse, SetAttributesResponse>(
                  "set_attributes",
                  null,
                  ReadRequest.calling(
                      CounterServiceGrpc::newStub,
                      CounterServiceStub::setAttributes,
                      request.build()),
                  same -> same));
      applied += response.getApplied();
      stale += response.getStaleRowsCount();
    }
    return new AttributesResult(applied, stale);
  }
}
