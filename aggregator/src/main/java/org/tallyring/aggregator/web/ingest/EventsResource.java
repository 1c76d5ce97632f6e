package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Longs;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.RecordCalls;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.aggregator.web.http.WriteKey;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.rpc.call.MethodPolicy;
import org.tallyring.rpc.call.UnsafeRetries;
import org.tallyring.rpc.overload.CallClass;
import org.tallyring.topology.name.NameRules;

/** Records increments. */
public final class EventsResource {

  private static final Duration DISCONNECT_GRACE = Duration.ofMillis(250);

  private static final List<String> PARAMETERS =
      Stream.concat(
              ForeignEvents.PARAMETERS.stream(),
              Stream.of("event_id_scope", "partial", "age_ms", "sequence", "returning", "numbers"))
          .toList();

  /** Names the cluster in a response, and in a retry. */
  private static final String CLUSTER_HEADER = "tallyring-cluster-id";

  /** The route of Segment's Java SDK, and those of its browser SDK: one letter per kind of call. */
  private static final List<String> SEGMENT_SDK_PATHS =
      Stream.of("import", "import/", "a", "b", "g", "i", "p", "s", "t")
          .map("/v1/"::concat)
          .toList();

  private final Cluster cluster;
  private final RecordCalls calls;
  private final NamespaceCache namespaces;
  private final FirstSnapshots snapshots;
  private final MeterRegistry registry;
  private final InstantSource clock;

  public EventsResource(
      Cluster cluster,
      RecordCalls calls,
      NamespaceCache namespaces,
      ForwardedAdminService admin,
      MeterRegistry registry,
      InstantSource clock) {
    this.cluster = cluster;
    this.calls = calls;
    this.namespaces = namespaces;
    this.snapshots = new FirstSnapshots(admin);
    this.registry = registry;
    this.clock = clock;
  }

  public void addTo(Routes routes) {
    routes.add(
        "POST /v1/namespaces/{namespace}/events",
        CounterServiceGrpc.getRecordMethod(),
        this::record);
    // The token may be in the body, so the handler checks it.
    MethodPolicy segment = Routes.needing(RequiredPermission.ANONYMOUS).queuedAs(CallClass.BATCH);
    routes.add("POST /v1/batch", segment, this::recordFromSegment).withWriteKey();
    routes.add("POST /v1/track", segment, this::recordFromSegment).withWriteKey();
    routes
        .add("POST /v1/{route}", SEGMENT_SDK_PATHS, segment, this::recordFromSegment)
        .withWriteKey();
  }

  /**
   * Records one or more events, in the native or a third-party format. One invalid event fails the
   * whole request, unless it is partial, as one in Segment's format is. After any other failure,
   * the response reports which events were counted.
   */
  private CompletableFuture<RestResponse> record(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters fields = new Parameters(http, PARAMETERS);
    try {
      http.setHeader(CLUSTER_HEADER, cluster.topology().topology().getClusterId());
      byte[] bytes = EventsBody.decompress(http);
      if (EventsBody.isPing(bytes)) {
        SentEvents ignored = new SentEvents.Builder().build(/* objects= */ 1, null);
        return record(http, fields, namespace, ignored, /* segment= */ false);
      }
      EventsBody events = EventsBody.of(http, bytes);
      return ForeignEvents.isForeign(fields, events) || EventsDocument.hasLocalTime(events)
          ? recordMapped(http, fields, namespace, events, /* allSegment= */ false)
          : record(
              http,
              fields,
              namespace,
              EventsDocument.read(events, ForeignEvents.zone(fields), null),
              /* segment= */ false);
    } catch (StatusRuntimeException rejection) {
      return unsent(rejection);
    }
  }

  /** The routes of Segment's SDKs, whose write key names the namespace and the token. */
  private CompletableFuture<RestResponse> recordFromSegment(RestRequest http) {
    Parameters fields = new Parameters(http, ForeignEvents.PARAMETERS);
    try {
      EventsBody body = EventsBody.of(http, EventsBody.decompress(http));
      WriteKey key = writeKey(http, body);

      if (NameRules.violation("writeKey", key.namespace()) != null) {
        // The key is not quoted, because it may be a token.
        throw badWriteKey("names no namespace");
      }
      http.call().authenticate(authorization(http, key));
      http.require(Role.INGEST, key.namespace());
      // A retry under a request id must have the same times, however late it arrives.
      if (http.header(EventsDocument.REQUEST_ID_HEADER) == null
          && http.header(EventsDocument.IDEMPOTENCY_KEY_HEADER) == null) {
        body.objects().forEach(sent -> SenderClock.correct(sent, clock.millis()));
      }
      return recordMapped(http, fields, key.namespace(), body, /* allSegment= */ true);
    } catch (StatusRuntimeException rejection) {
      return unsent(rejection);
    }
  }

  private static WriteKey writeKey(RestRequest http, EventsBody body) {
    JsonNode inBody = body.objects().get(0).path("writeKey");
    WriteKey key =
        inBody.isTextual()
            ? WriteKey.parse(inBody.textValue())
            : WriteKey.ofBasic(http.header("authorization"));
    if (key == null) {
      throw badWriteKey("missing");
    }
    return key;
  }

  /** Returns null if there is no token; a client certificate may still identify the caller. */
  private static @Nullable String authorization(RestRequest http, WriteKey key) {
    if (key.token() != null) {
      return "Bearer " + key.token();
    }
    String header = http.header("authorization");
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
  private CompletableFuture<RestResponse> recordMapped(
      RestRequest http,
      Parameters parameters,
      String namespace,
      EventsBody body,
      boolean allSegment) {
    boolean segment = allSegment || ForeignEvents.isSegment(body.objects().get(0));
    return map(
            http,
            parameters,
            namespace,
            body,
            metrics ->
                allSegment || ForeignEvents.isForeign(parameters, body)
                    ? new ForeignEvents(parameters, metrics).read(body, allSegment)
                    : EventsDocument.read(body, ForeignEvents.zone(parameters), metrics.timeZone()))
        .thenApply(sent -> record(http, parameters, namespace, sent, segment))
        .exceptionally(failure -> unsent(Errors.unwrap(failure)))
        .thenCompose(Function.identity());
  }

  /** Maps events by the cached definitions, and again by the stored ones if a metric may be new. */
  private CompletableFuture<SentEvents> map(
      RestRequest http,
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
                .stateOf(http.call(), definition, parameters)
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
                      .thenApplyAsync(mapping, http.loop())
                  : CompletableFuture.completedFuture(sent);
            },
            http.loop());
  }

  private CompletableFuture<RestResponse> record(
      RestRequest http,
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
    RecordedEvents reply = new RecordedEvents(parameters.reply(), sent, partial, returning != null);
    if (sent.indexes().isEmpty()) {
      return CompletableFuture.completedFuture(reply.of(RecordResponse.getDefaultInstance()));
    }
    Caller caller = http.caller();
    String requestId = http.header(EventsDocument.REQUEST_ID_HEADER);
    // Segment's SDKs batch unrelated events, and drop all of them after a 4xx.
    boolean fromSdk = segment && requestId == null && !partial;
    RecordRequest unmarked =
        EventsDocument.request(namespace, http, sent)
            .setClusterId(http.header(CLUSTER_HEADER, ""))
            .setPartial(partial || fromSdk)
            .setReturnCounts(returning != null)
            .setAgeMillis((int) number(parameters, "age_ms", Integer.MAX_VALUE))
            .setSequence(number(parameters, "sequence", Long.MAX_VALUE))
            .build();
    RecordRequest request = caller.writesBlind(namespace) ? Marks.blind(unmarked) : unmarked;
    if (UnsafeRetries.isRetry(http::header) && UnsafeRetries.lacksId(request)) {
      meterUnsent(ErrorReason.ERROR_REASON_BAD_SESSION);
      // An error without counts tells the sender that the write is in doubt.
      return CompletableFuture.completedFuture(RecordedEvents.failure(UnsafeRetries.rejection()));
    }
    Duration timeout = timeout(http);
    OrderHeaders.add(http, request, namespaces);
    if (sent.malformed().size() == sent.increments().size()) {
      sent.malformed().values().forEach(error -> meterUnsent(Errors.reasonOf(error)));
    }
    MalformedEvents malformed = new MalformedEvents(request, sent.malformed());
    return malformed
        .send(() -> droppedAfterDisconnect(http, calls.record(request, timeout)))
        .thenApply(response -> fromSdk ? forSdk(response) : response)
        // A direct call completes on a range's loop, which must not format responses.
        .thenApplyAsync(reply::of, http.loop())
        .exceptionally(RecordedEvents::failure);
  }

  /** Rejects a request whose events were not all read, so that it counts as one rejection. */
  private CompletableFuture<RestResponse> unsent(Throwable rejection) {
    meterUnsent(Errors.reasonOf(Errors.toProto(rejection)));
    return CompletableFuture.completedFuture(RecordedEvents.nothing(rejection));
  }

  /** Adds to the shards' meter, which misses what no shard receives. */
  private void meterUnsent(ErrorReason reason) {
    Counter.builder("tallyring.refused.increments")
        .description("Rejected increments")
        .tags("shard", "aggregator", "reason", reason.name().replace("ERROR_REASON_", ""))
        .register(registry)
        .increment();
  }

  /**
   * Drops the parts of a write that have not reached the journal soon after its sender has left.
   * Some senders never wait for a response, and only an overload should cost them a write.
   */
  private static <T> CompletableFuture<T> droppedAfterDisconnect(
      RestRequest http, CompletableFuture<T> write) {
    http.call()
        .onEnd(() -> {
          if (!write.isDone()) {
            http.loop().schedule(() -> write.cancel(false), DISCONNECT_GRACE);
          }
        });
    return write;
  }

  /** A sender shortens the timeout so that one failed range does not delay the others' outcomes. */
  private static Duration timeout(RestRequest http) {
    String text = http.header(RestRequest.TIMEOUT_HEADER);
    Deadline deadline = http.call().transport().deadline();
    if (deadline != null) {
      return Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }
    if (text != null) {
      throw Parameters.bad(RestRequest.TIMEOUT_HEADER, text + " (expected: a positive integer)");
    }
    return http.call().timeout();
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
