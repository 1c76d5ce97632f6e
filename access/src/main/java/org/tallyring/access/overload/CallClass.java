package org.tallyring.access.overload;

import com.google.common.base.Splitter;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.round.SmallReads;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.QueryRequest;

/** The kinds of call that queue separately within a namespace. */
public enum CallClass {
  /** A small write, a quota check or a count. */
  SINGLE(1),
  /** A rank, or the series of one key. */
  RANK(1),
  /** The top keys or the total of an open window, which are cached. */
  TOP(1),
  /** A large write. */
  BATCH(4),
  /** Any other query. */
  SCAN(4),
  /** A page of a ranking, or a download, which runs for as long as its client reads. */
  EXPORT(4);

  private static final int MAX_SINGLE_BYTES = 1 << 10;

  /** The fields and parameters with which a query needs no scan of its own. */
  private static final Set<String> CACHED =
      Set.of(
          "namespace",
          "metric",
          "window",
          "current",
          "rank_keys",
          "k",
          "ties",
          "allow_partial",
          "require_complete",
          "numbers");

  /** How much of the concurrency limit a call takes. */
  final int weight;

  CallClass(int weight) {
    this.weight = weight;
  }

  /**
   * Classifies a call. Returns null for those that never queue: probes, calls between servers,
   * streams, and the admin calls with which an operator responds to an overload.
   *
   * @param method the name of its RPC, with or without the service
   * @param bytes the size of its request; negative if unknown
   */
  public static @Nullable CallClass of(String method, long bytes) {
    return switch (method.substring(method.lastIndexOf('/') + 1)) {
      case "Record" -> bytes >= 0 && bytes <= MAX_SINGLE_BYTES ? SINGLE : BATCH;
      case "GetCounts" -> bytes <= MAX_SINGLE_BYTES ? SINGLE : SCAN;
      case "GetRank" -> RANK;
      case "RecordRecovered" -> BATCH;
      case "ListRanking", "ListIncrements" -> EXPORT;
      case "Query", "GetSeries", "GetTopK", "GetBreakdown", "GetTrending", "ReadCounted" -> SCAN;
      default -> null;
    };
  }

  /** Classifies a REST request, whose path and query are {@code target}. */
  public static @Nullable CallClass of(String method, String target, long bytes) {
    CallClass kind = of(method, bytes);
    if (kind == SCAN && target.contains("format=csv")) {
      return EXPORT;
    }
    return method.endsWith("GetTopK")
            && Splitter.onPattern("[?&]")
                .splitToStream(target)
                .skip(1)
                .allMatch(parameter -> CACHED.contains(parameter.split("=", 2)[0]))
        ? TOP
        : kind;
  }

  /** Classifies a gRPC call. A general query may be a count, a rank or a top K. */
  static @Nullable CallClass of(MethodDescriptor<?, ?> method, MessageLite request) {
    CallClass kind = of(method.getFullMethodName(), request.getSerializedSize());
    if (kind != null && request instanceof QueryRequest query && SmallReads.isSmall(query)) {
      return query.getRankOf().isEmpty() ? SINGLE : RANK;
    }
    if (kind != null && (request instanceof QueryRequest || request instanceof GetTopKRequest)) {
      return isCached((Message) request) ? TOP : SCAN;
    }
    return request instanceof GetSeriesRequest ? RANK : kind;
  }

  private static boolean isCached(Message request) {
    return request.getAllFields().entrySet().stream()
        .allMatch(field ->
            CACHED.contains(field.getKey().getName())
                && (!(field.getValue() instanceof Message nested) || isCached(nested)));
  }
}
