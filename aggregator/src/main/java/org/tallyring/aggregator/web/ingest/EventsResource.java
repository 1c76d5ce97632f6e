package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Longs;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Path;
import com.linecorp.armeria.server.annotation.Post;
import io.grpc.StatusRuntimeException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.Authenticator;
import org.tallyring.access.Caller;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.access.Role;
import org.tallyring.access.UnsafeRetries;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.collect.RecordCalls;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.grpc.RequestCharges;
import org.tallyring.aggregator.grpc.RequestTimeouts;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.Permission;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RestAuthorizer;
import org.tallyring.aggregator.web.http.WriteKey;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.topology.name.NameRules;

/** Records increments. */
public final class EventsResource {

  private static final List<String> PARAMETERS =
      Stream.concat(
              ForeignEvents.PARAMETERS.stream(),
              Stream.of("event_id_scope", "partial", "age_ms", "sequence", "returning", "numbers"))
          .toList();

  /** Names the cluster in a response, and in a retry. */
  public static final String CLUSTER_HEADER = "tallyring-cluster-id";

  /** The route of Segment's Java SDK, and those of its browser SDK: one letter per kind of call. */
  public static final String SEGMENT_SDK_ROUTE = "regex:^/v1/(?:import/?|[abgipst])$";

  private static final String TIMEOUT_HEADER = "tallyring-timeout-ms";

  private final Cluster cluster;
  private final RecordCalls calls;
  private final NamespaceCache namespaces;
  private final FirstSnapshots snapshots;
  private final Authenticator authenticator;
  private final MeterRegistry registry;
  private final InstantSource clock;

  public EventsResource(
      Cluster cluster,
      RecordCalls calls,
      NamespaceCache namespaces,
      ForwardedAdminService admin,
      Authenticator authenticator,
      MeterRegistry registry,
      InstantSource clock) {
    this.cluster = cluster;
    this.calls = calls;
    this.namespaces = namespaces;
    this.snapshots = new FirstSnapshots(admin);
    this.authenticator = authenticator;
    this.registry = registry;
    this.clock = clock;
  }

  /**
   * Records one or more events, in the native or a third-party format. One invalid event fails the
   * whole request, unless it is partial, as one in Segment's format is. After any other failure,
   * the response reports which events were counted.
   */
  @Post("/v1/namespaces/{namespace}/events")
  @PermissionOf("CounterService/Record")
  public CompletableFuture<HttpResponse> record(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      AggregatedHttpRequest body) {
    Parameters fields = new Parameters(context, PARAMETERS);
    try {
      context.addAdditionalResponseHeader(
          CLUSTER_HEADER, cluster.topology().topology().getClusterId());
      byte[] bytes = EventsBody.decompress(body, RequestCharges.of(context));
      if (EventsBody.isPing(bytes)) {
        SentEvents ignored = new SentEvents.Builder().build(/* objects= */ 1, null);
        return record(context, fields, namespace, ignored, /* segment= */ false);
      }
      EventsBody events = EventsBody.of(body, bytes);
      return ForeignEvents.isForeign(fields, events) || EventsDocument.hasLocalTime(events)
          ? recordMapped(context, fields, namespace, events, /* allSegment= */ false)
          : record(
              context,
              fields,
              namespace,
              EventsDocument.read(events, ForeignEvents.zone(fields), null),
              /* segment= */ false);
    } catch (StatusRuntimeException rejection) {
      return unsent(context, rejection);
    }
  }

  /** The routes of Segment's SDKs, whose write key names the namespace and the token. */
  @Post
  @Path("/v1/batch")
  @Path("/v1/track")
  @Path(SEGMENT_SDK_ROUTE)
  @Permission(Scope.ANONYMOUS) // The token may be in the body, and is checked below.
  public CompletableFuture<HttpResponse> recordFromSegment(
      ServiceRequestContext context, AggregatedHttpRequest request) {
    Parameters fields = new Parameters(context, ForeignEvents.PARAMETERS);
    try {
      EventsBody body = EventsBody.of(request, RequestCharges.of(context));
      WriteKey key = writeKey(request, body);

      if (NameRules.violation("writeKey", key.namespace()) != null) {
        // The key is not quoted, because it may be a token.
        throw badWriteKey("names no namespace");
      }
      RestAuthorizer.setCaller(
          context, authenticator.identify(authorization(request, key), context.sslSession()));
      RestAuthorizer.require(context, Role.INGEST, key.namespace());
      // A retry under a request id must have the same times, however late it arrives.
      if (!request.headers().contains(EventsDocument.REQUEST_ID_HEADER)
          && !request.headers().contains(EventsDocument.IDEMPOTENCY_KEY_HEADER)) {
        body.objects().forEach(sent -> SenderClock.correct(sent, clock.millis()));
      }
      return recordMapped(context, fields, key.namespace(), body, /* allSegment= */ true);
    } catch (StatusRuntimeException rejection) {
      return unsent(context, rejection);
    }
  }

  private static WriteKey writeKey(AggregatedHttpRequest request, EventsBody body) {
    JsonNode inBody = body.objects().get(0).path("writeKey");
    WriteKey key =
        inBody.isTextual()
            ? WriteKey.parse(inBody.textValue())
            : WriteKey.ofBasic(request.headers().get(HttpHeaderNames.AUTHORIZATION));
    if (key == null) {
      throw badWriteKey("missing");
    }
    return key;
  }

  /** Returns null if there is no token; a client certificate may still identify the caller. */
  private static @Nullable String authorization(AggregatedHttpRequest request, WriteKey key) {
    if (key.token() != null) {
      return "Bearer " + key.token();
    }
    String header = request.headers().get(HttpHeaderNames.AUTHORIZATION);
    WriteKey basic = WriteKey.ofBasic(header);
    if (basic == null) {
      return header;
    }
    return basic.token() == null ? null : "Bearer " + basic.token();
  }

  private static StatusRuntimeException badWriteKey(String problem) {
    return Errors.invalid(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        "writeKey",
        "writeKey: " + problem + " (expected: NAMESPACE or NAMESPACE:TOKEN)");
  }

  @SuppressWarnings("FutureReturnValueIgnored") // Nested, because a sent request may have counted.
  private CompletableFuture<HttpResponse> recordMapped(
      ServiceRequestContext context,
      Parameters parameters,
      String namespace,
      EventsBody body,
      boolean allSegment) {
    boolean segment = allSegment || ForeignEvents.isSegment(body.objects().get(0));
    return map(
            context,
            parameters,
            namespace,
            body,
            metrics ->
                allSegment || ForeignEvents.isForeign(parameters, body)
                    ? new ForeignEvents(parameters, metrics).read(body, allSegment)
                    : EventsDocument.read(body, ForeignEvents.zone(parameters), metrics.timeZone()))
        .thenApply(sent -> record(context, parameters, namespace, sent, segment))
        .exceptionally(failure -> unsent(context, Errors.unwrap(failure)))
        .thenCompose(Function.identity());
  }

  /** Maps events by the cached definitions, and again by the stored ones if a metric may be new. */
  private CompletableFuture<SentEvents> map(
      ServiceRequestContext context,
      Parameters parameters,
      String namespace,
      EventsBody body,
      Function<MappedMetrics, SentEvents> mapping) {
    // Events that count 1 each mean the same for every metric, and without a time in every zone.
    if (Stream.of("delta", "amount", "changes", "time").noneMatch(parameters.all()::containsKey)
        && !EventsDocument.hasLocalTime(body)) {
      return CompletableFuture.completedFuture(
          mapping.apply(new MappedMetrics(NamespaceDefinition.getDefaultInstance(), null)));
    }
    Function<NamespaceDefinition, CompletableFuture<MappedMetrics>> metrics =
        definition ->
            snapshots
                .stateOf(definition, parameters)
                .thenApply(state -> new MappedMetrics(definition, state.orElse(null)));
    return namespaces
        .resolve(namespace, "")
        .thenCompose(metrics)
        .thenComposeAsync(
            cached -> {
              SentEvents sent = mapping.apply(cached);
              return cached.missed()
                  ? namespaces
                      .reload(namespace)
                      .thenCompose(metrics)
                      .thenApplyAsync(mapping, context.eventLoop())
                  : CompletableFuture.completedFuture(sent);
            },
            context.eventLoop());
  }

  private CompletableFuture<HttpResponse> record(
      ServiceRequestContext context,
      Parameters parameters,
      String namespace,
      SentEvents parsed,
      boolean segment) {
    String scope = parameters.text("event_id_scope");
    SentEvents sent = scope == null ? parsed : parsed.withIdsWithin(scope);
    boolean partial = parameters.flag("partial");
    String returning = parameters.text("returning");
    if (returning != null && !returning.equals("count")) {
      throw Parameters.bad("returning", returning + " (expected: count)");
    }
    RecordedEvents reply =
        new RecordedEvents(context, parameters.reply(), sent, partial, returning != null);
    if (sent.indexes().isEmpty()) {
      return reply.of(RecordResponse.getDefaultInstance());
    }
    Caller caller = RestAuthorizer.callerOf(context);
    String requestId = context.request().headers().get(EventsDocument.REQUEST_ID_HEADER);
    // Segment's SDKs batch unrelated events, and drop all of them after a 4xx.
    boolean fromSdk = segment && requestId == null && !partial;
    RecordRequest unmarked =
        EventsDocument.request(namespace, context.request().headers(), sent)
            .setClusterId(context.request().headers().get(CLUSTER_HEADER, ""))
            .setPartial(partial || fromSdk)
            .setReturnCounts(returning != null)
            .setAgeMillis((int) number(parameters, "age_ms", Integer.MAX_VALUE))
            .setSequence(number(parameters, "sequence", Long.MAX_VALUE))
            .build();
    RecordRequest request = caller.writesBlind(namespace) ? Marks.blind(unmarked) : unmarked;
    if (UnsafeRetries.isRetry(context.request().headers()::get) && UnsafeRetries.lacksId(request)) {
      meterUnsent(ErrorReason.ERROR_REASON_BAD_SESSION);
      // An error without counts tells the sender that the write is in doubt.
      return RecordedEvents.failure(context, UnsafeRetries.rejection());
    }
    Duration timeout = timeout(context);
    OrderHeaders.add(context, request, namespaces);
    if (sent.malformed().size() == sent.increments().size()) {
      sent.malformed().values().forEach(error -> meterUnsent(Errors.reasonOf(error)));
    }
    MalformedEvents malformed = new MalformedEvents(request, sent.malformed());
    return malformed
        .send(() -> send(context, request, timeout))
        .thenApply(response -> fromSdk ? forSdk(response) : response)
        // A direct call completes on a range's loop, which must not format responses.
        .thenComposeAsync(reply::of, context.eventLoop().withoutContext())
        .exceptionallyCompose(failure -> RecordedEvents.failure(context, failure));
  }

  /** Rejects a request whose events were not all read, so that it counts as one rejection. */
  private CompletableFuture<HttpResponse> unsent(
      ServiceRequestContext context, Throwable rejection) {
    meterUnsent(Errors.reasonOf(Errors.toProto(rejection)));
    return RecordedEvents.nothing(context, rejection);
  }

  /** Adds to the shards' meter, which misses what no shard receives. */
  private void meterUnsent(ErrorReason reason) {
    Counter.builder("tallyring.refused.increments")
        .description("Rejected increments")
        .tags("shard", "aggregator", "reason", reason.name().replace("ERROR_REASON_", ""))
        .register(registry)
        .increment();
  }

  /** The parts that have not reached the journal are dropped when the sender disconnects. */
  private CompletableFuture<RecordResponse> send(
      ServiceRequestContext context, RecordRequest request, Duration timeout) {
    CompletableFuture<RecordResponse> call = calls.record(request, timeout);
    var _ = context.log().whenComplete().thenRun(() -> call.cancel(false));
    return call;
  }

  /** A sender shortens the timeout so that one failed range does not delay the others' outcomes. */
  private static Duration timeout(ServiceRequestContext context) {
    String text = context.request().headers().get(TIMEOUT_HEADER);
    Long millis = text == null ? Long.valueOf(Long.MAX_VALUE) : Longs.tryParse(text);
    if (millis == null || millis < 1) {
      throw Parameters.bad(TIMEOUT_HEADER, text + " (expected: a positive integer)");
    }
    return RequestTimeouts.remaining(context, Math.min(millis, context.requestTimeoutMillis()));
  }

  private static long number(Parameters parameters, String name, long max) {
    String text = parameters.text(name, "0");
    Long number = Longs.tryParse(text);
    if (number == null || number < 0 || number > max) {
      throw Parameters.bad(name, text + " (expected: 0.." + max + ")");
    }
    return number;
  }

  /**
   * Meters the rejections, which the SDKs do not report, and fails a request without a valid event.
   */
  private RecordResponse forSdk(RecordResponse response) {
    for (int row = 0; row < response.getOutcomesCount(); row++) {
      if (response.getOutcomes(row) == RowOutcome.ROW_OUTCOME_REJECTED) {
        Counter.builder("tallyring.segment.rejected.events")
            .description(
                "Events in Segment's format that were rejected, which its SDKs do not report")
            .tag("reason", response.getReasons(row).name().replace("ERROR_REASON_", ""))
            .register(registry)
            .increment();
      }
    }
    if (response.hasError()
        || response.getRejected() == 0
        || response.getRejected() < response.getOutcomesCount()) {
      return response;
    }
    RowFailure first = response.getFailures(0);
    return response.toBuilder()
        .setError(
            Errors.toProto(
                Errors.of(
                    Errors.codeOfRejection(first.getReason()),
                    first.getReason(),
                    first.getMessage())))
        .build();
  }
}
