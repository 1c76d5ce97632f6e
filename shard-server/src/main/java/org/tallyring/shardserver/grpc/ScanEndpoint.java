package org.tallyring.shardserver.grpc;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.view.RangeScans;

/** ScanService: the queries of aggregators. */
final class ScanEndpoint extends ScanServiceGrpc.ScanServiceImplBase {

  private final RangeScans scans;
  private final NamespaceDirectory namespaces;

  ScanEndpoint(RangeScans scans, NamespaceDirectory namespaces) {
    this.scans = scans;
    this.namespaces = namespaces;
  }

  @Override
  public void scan(ScanRequest request, StreamObserver<ScanResponse> call) {
    Calls.respond(call, run(request, Context.current()::isCancelled));
  }

  CompletableFuture<ScanResponse> run(ScanRequest request, BooleanSupplier cancelled) {
    if (request.getPlan().getColumnsCount() == 0
        || request.getPlan().getPeriod().getAddedCount() == 0) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "plan",
          "plan: empty (expected: a column and a period)");
    }
    return namespaces
        .findWithMetric(request.getNamespace(), request.getPlan().getColumns(0).getMetric())
        .thenCompose(seen -> namespaces.expect(seen, each -> isPlannedWith(each, request)))
        .thenCompose(namespace -> scans.merged(namespace, request, cancelled));
  }

  private static boolean isPlannedWith(NamespaceDefinition namespace, ScanRequest request) {
    return request.getNamespaceUid() == 0
        || (request.getNamespaceUid() == namespace.getUid()
            && request.getMetricsRevision() == Namespaces.metricsRevision(namespace));
  }
}
