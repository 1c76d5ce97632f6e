package org.tallyring.shardserver.read;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.KeptFrom;
import org.tallyring.proto.internal.v1.QueryCountsRequest;
import org.tallyring.proto.internal.v1.QueryCountsResponse;
import org.tallyring.proto.internal.v1.RangeRevision;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Selections;
import org.tallyring.query.plan.DirectLookups;
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.apply.QuotaReader.SpanCount;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.ranking.QualityMessages;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;
import org.tallyring.transport.call.FanOut;

/** Serves GetCounts from the local ranges and from the owners of the other ranges. */
public final class CountsReader {

  private static final int MAX_KEYS = 10_000;

  /**
   * Maximum rounds of bucket selection. The second round uses the retention reported by ranges that
   * lacked the buckets; the other ranges retain coarser buckets for longer. The third covers a
   * bucket that expires in between.
   */
  private static final int MAX_ROUNDS = 3;

  private static final Interval ALL_TIME = Interval.window(WindowLevel.ALL, 0);

  private final ShardFanOut fanOut;
  private final NamespaceDirectory namespaces;
  private final InstantSource clock;

  public CountsReader(ShardFanOut fanOut, NamespaceDirectory namespaces, InstantSource clock) {
    this.fanOut = fanOut;
    this.namespaces = namespaces;
    this.clock = clock;
  }

  public CompletableFuture<GetCountsResponse> counts(GetCountsRequest request) {
    checkKeys(request.getKeysList());
    long now = clock.millis();
    return namespaces
        .findWithMetric(request.getNamespace(), request.getMetric())
        .thenCompose(namespace -> {
          Map<Integer, List<ByteString>> keys = fanOut.byRange(namespace, request.getKeysList());
          BucketWidth width = NamespaceDirectory.bucketWidth(namespace, request.getMetric());
          TimeSelection selection =
              Selections.of(Selections.withExclusiveEnd(request.getWindow(), width));
          Supplier<CompletableFuture<GetCountsResponse>> ofBuckets =
              () ->
                  counts(
                      request, selection, namespace, keys, now, KeptBuckets.EVERYTHING, MAX_ROUNDS);
          return isWithinHorizon(request, namespace)
              ? ofHits(request, selection, namespace, keys, now, ofBuckets)
              : ofBuckets.get();
        });
  }

  /** Whether a request is for a span that ends now, and whose hits a fixed window retains. */
  private static boolean isWithinHorizon(GetCountsRequest request, NamespaceDefinition namespace) {
    MetricDefinition metric = Namespaces.metric(namespace, request.getMetric()).orElseThrow();
    WindowSelector window = request.getWindow();
    return window.hasLast()
        && !window.hasTime()
        && !window.hasSealed()
        && !metric.getSampled()
        && ProtoTimes.duration(window.getLast())
                .compareTo(Duration.ofMillis(metric.getFixedWindow().getHorizonMillis()))
            <= 0;
  }

  /** Reads a span as a quota does, unless its base buckets have expired. */
  private CompletableFuture<GetCountsResponse> ofHits(
      GetCountsRequest request,
      TimeSelection selection,
      NamespaceDefinition namespace,
      Map<Integer, List<ByteString>> keys,
      long now,
      Supplier<CompletableFuture<GetCountsResponse>> ofBuckets) {
    Resolved span =
        Selections.resolve(
            selection,
            now,
            Namespaces.latenessMillis(namespace),
            BucketWidth.MILLISECOND.in(Namespaces.calendar(namespace)),
            KeptBuckets.EVERYTHING);
    Quota quota =
        Quota.newBuilder()
            .setLastMillis(span.interval().endMillis() - span.interval().startMillis())
            .build();
    return query(request.getMetric(), ALL_TIME, quota, namespace, keys)
        .thenCompose(found ->
            found.getNotKeptCount() == 0
                ? CompletableFuture.completedFuture(
                    response(request, label(request, span, namespace, keys, now), found))
                : ofBuckets.get());
  }

  /**
   * The state of a quota.
   *
   * @param unprotected the keys whose quota the key TTL could refill
   */
  public record QuotaStates(Map<ByteString, RowCount> byKey, List<ByteString> unprotected) {}

  /** Reads the state of a valid quota for each of some valid keys. */
  public CompletableFuture<QuotaStates> quotas(
      NamespaceDefinition namespace, String metric, Quota quota, List<ByteString> keys) {
    return query(metric, ALL_TIME, quota, namespace, fanOut.byRange(namespace, keys))
        .thenApply(found -> {
          if (found.getNotKeptCount() > 0) {
            throw Errors.of(
                Code.NOT_FOUND,
                ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
                "maximum: " + QuotaText.NOT_RETAINED);
          }
          Map<ByteString, RowCount> byKey = new HashMap<>();
          for (int i = 0; i < found.getCountsCount(); i++) {
            byKey.put(found.getCounts(i).getKey(), found.getQuotas(i));
          }
          if (!byKey.keySet().containsAll(keys)) {
            throw DirectLookups.noOwner();
          }
          return new QuotaStates(byKey, found.getUnprotectedKeysList());
        });
  }

  private static AnswerLabel.Builder label(
      GetCountsRequest request,
      Resolved resolved,
      NamespaceDefinition namespace,
      Map<Integer, List<ByteString>> keys,
      long now) {
    return Selections.label(resolved)
        .setAsOfTime(ProtoTimes.timestamp(now))
        .setRangesTotal(keys.size())
        .setValues(Values.areKeptBy(namespace, request.getMetric()))
        .setSampled(Namespaces.isSampled(namespace, request.getMetric()))
        .setScale(Namespaces.scale(namespace, request.getMetric()));
  }

  /**
   * Each range expires buckets by its own watermark, so only the responses reveal which buckets all
   * ranges retain.
   */
  private CompletableFuture<GetCountsResponse> counts(
      GetCountsRequest request,
      TimeSelection selection,
      NamespaceDefinition namespace,
      Map<Integer, List<ByteString>> keys,
      long now,
      KeptBuckets kept,
      int rounds) {
    Resolved resolved =
        Selections.resolve(
            selection,
            now,
            Namespaces.latenessMillis(namespace),
            NamespaceDirectory.bucketWidth(namespace, request.getMetric()),
            kept);
    if (!kept.keeps(resolved.interval())) {
      throw Errors.of(
          Code.NOT_FOUND,
          ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
          "window: this date range is retained only in buckets of several lengths. Use QueryService.Query");
    }
    return query(request.getMetric(), resolved.interval(), null, namespace, keys)
        .thenCompose(found -> {
          if (found.getNotKeptCount() == 0) {
            AnswerLabel.Builder label = label(request, resolved, namespace, keys, now);
            return CompletableFuture.completedFuture(response(request, label, found));
          }
          if (rounds == 1) {
            throw ShardFanOut.incomplete(found.getRangesCount(), keys.size());
          }
          KeptBuckets everywhere = kept.and(Intervals.fromProto(found.getNotKeptList()));
          return counts(request, selection, namespace, keys, now, everywhere, rounds - 1);
        });
  }

  private CompletableFuture<QueryCountsResponse> query(
      String metric,
      Interval interval,
      @Nullable Quota quota,
      NamespaceDefinition namespace,
      Map<Integer, List<ByteString>> keys) {
    return fanOut
        .read(
            keys.keySet(),
            new ShardFanOut.Read<>(
                ids ->
                    fanOut.localParts(
                        ids,
                        quota == null
                            ? rangeReader(namespace, metric, interval, keys)
                            : quotaReader(namespace, metric, quota, keys)),
                RangeServiceGrpc.getQueryCountsMethod(),
                ranges ->
                    (quota == null
                            ? QueryCountsRequest.newBuilder()
                            : QueryCountsRequest.newBuilder().setQuota(quota))
                        .setNamespace(namespace.getName())
                        .setMetric(metric)
                        .setInterval(Intervals.toProto(interval))
                        .addAllKeys(ranges.stream().map(keys::get).flatMap(List::stream).toList())
                        .build(),
                (response, served) ->
                    Stream.concat(
                            response.getRangesList().stream().map(RangeRevision::getRangeId),
                            response.getNotKeptList().stream().map(KeptFrom::getRangeId))
                        .toList()))
        .thenApply(CountsReader::merge);
  }

  /** Serves a peer. Omits the keys whose ranges this shard does not serve. */
  public CompletableFuture<QueryCountsResponse> local(
      NamespaceDefinition namespace, QueryCountsRequest request) {
    Interval interval = Intervals.fromProto(request.getInterval(), Namespaces.calendar(namespace));
    Map<Integer, List<ByteString>> keys = fanOut.byRange(namespace, request.getKeysList());
    return fanOut
        .local(
            keys.keySet(),
            request.hasQuota()
                ? quotaReader(namespace, request.getMetric(), request.getQuota(), keys)
                : rangeReader(namespace, request.getMetric(), interval, keys))
        .thenApply(CountsReader::merge);
  }

  private BiFunction<Integer, RangeEngine, QueryCountsResponse> quotaReader(
      NamespaceDefinition namespace,
      String metric,
      Quota quota,
      Map<Integer, List<ByteString>> keys) {
    BucketWidth width = NamespaceDirectory.bucketWidth(namespace, metric);
    long uid = namespace.getUid();
    return (rangeId, engine) -> {
      QueryCountsResponse.Builder part = QueryCountsResponse.newBuilder();
      long now = clock.millis();
      EngineReads reads = engine.reads();
      if (reads.needsExpired(uid, metric, quota, now)) {
        return part.addNotKept(KeptFrom.newBuilder().setRangeId(rangeId)).build();
      }
      CountQuality quality = CountQuality.EXACT;
      for (ByteString key : keys.getOrDefault(rangeId, List.of())) {
        byte[] bytes = key.toByteArray();
        part.addQuotas(reads.quota(uid, metric, width, quota, bytes, now));
        KeyCount.Builder found = part.addCountsBuilder().setKey(key);
        if (quota.getLastMillis() > 0) {
          SpanCount span = reads.count(uid, metric, quota, bytes, now);
          found.setCount(span.count());
          quality = quality.or(span.quality());
        }
        if (namespace.hasKeyTtlMillis() && reads.couldRefill(uid, width, quota, bytes, now)) {
          part.addUnprotectedKeys(key);
        }
      }
      QualityMessages.write(quality, part.addRangesBuilder().setRangeId(rangeId)::setQuality);
      return part.build();
    };
  }

  /** A range that does not retain the interval reports its retention instead of counts. */
  private static BiFunction<Integer, RangeEngine, QueryCountsResponse> rangeReader(
      NamespaceDefinition namespace,
      String metric,
      Interval interval,
      Map<Integer, List<ByteString>> keys) {
    long uid = namespace.getUid();
    boolean values = Values.areKeptBy(namespace, metric);
    boolean sampled = Namespaces.isSampled(namespace, metric);
    return (rangeId, engine) -> {
      QueryCountsResponse.Builder part = QueryCountsResponse.newBuilder();
      KeptBuckets kept = engine.reads().kept(uid, metric, interval);
      if (!kept.keeps(interval)) {
        return part.addAllNotKept(Intervals.toProto(rangeId, kept)).build();
      }
      for (ByteString key : keys.getOrDefault(rangeId, List.of())) {
        long count =
            engine
                .reads()
                .count(uid, metric, interval, key.toByteArray(), values ? Values.ABSENT : 0);
        boolean absent = values && count == Values.ABSENT;
        KeyCount.Builder found =
            part.addCountsBuilder().setKey(key).setCount(absent ? 0 : count).setAbsent(absent);
        if (sampled) {
          found.setSamplingError(
              Math.sqrt(
                  Sampling.variance(digit ->
                      engine
                          .reads()
                          .count(
                              uid,
                              Sampling.digitMetric(metric, digit),
                              interval,
                              key.toByteArray(),
                              0))));
        }
      }
      RangeRevision.Builder range = part.addRangesBuilder().setRangeId(rangeId);
      range.setRevision(engine.reads().revision(uid, metric, interval));
      QualityMessages.write(engine.reads().quality(uid, metric, interval), range::setQuality);
      return part.build();
    };
  }

  private static QueryCountsResponse merge(FanOut.Result<QueryCountsResponse> found) {
    if (found.responses().size() == 1) {
      return found.responses().get(0);
    }
    QueryCountsResponse.Builder merged = QueryCountsResponse.newBuilder();
    found.responses().forEach(merged::mergeFrom);
    return merged.build();
  }

  private static GetCountsResponse response(
      GetCountsRequest request, AnswerLabel.Builder label, QueryCountsResponse found) {
    List<RangeRevision> ranges = found.getRangesList();
    if (ranges.isEmpty()) {
      throw DirectLookups.noOwner();
    }
    boolean allowsPartial = request.getAllowPartial() && !request.getRequireComplete();
    if (!allowsPartial && ranges.size() < label.getRangesTotal()) {
      throw ShardFanOut.incomplete(ranges.size(), label.getRangesTotal());
    }
    Map<ByteString, KeyCount> counts = new HashMap<>();
    for (KeyCount count : found.getCountsList()) {
      counts.put(count.getKey(), count);
    }
    QualityMessages.label(label, Lists.transform(ranges, RangeRevision::getQuality));
    ranges.forEach(range -> label.setRevision(label.getRevision() + range.getRevision()));
    GetCountsResponse.Builder response =
        GetCountsResponse.newBuilder().setLabel(label.setRangesIncluded(ranges.size()));
    for (ByteString key : request.getKeysList()) {
      KeyCount count = counts.get(key);
      if (count != null) {
        response.addCounts(count);
      }
    }
    return response.build();
  }

  public static void checkKeys(List<ByteString> keys) {
    if (keys.isEmpty() || keys.size() > MAX_KEYS) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE, "keys", keys.size(), "1.." + MAX_KEYS);
    }
    for (int i = 0; i < keys.size(); i++) {
      checkKey("keys[" + i + "]", keys.get(i));
    }
  }

  public static void checkKey(String field, ByteString key) {
    byte[] bytes = key.toByteArray();
    String violation = KeyRules.violation(bytes, 0, bytes.length);
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_KEY, field, field + ": " + violation);
    }
  }
}
