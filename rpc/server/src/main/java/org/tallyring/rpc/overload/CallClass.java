package org.tallyring.rpc.overload;

import com.google.common.base.Splitter;
import com.google.protobuf.Message;
import java.util.Set;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.transport.round.SmallReads;

/** The kinds of call that queue separately within a namespace. */
public enum CallClass {
  /** A small write, a quota check or a count. */
  SINGLE(1),
  /** A rank, or the series of one key. */
  RANK(1),
  /** The top keys or the total of an open window, which are cached. */
  TOP(1),
  /** A large write. It is the class of every method that writes, until the size is known. */
  BATCH(4),
  /** Any other query. */
  SCAN(4),
  /** A page of a ranking, or a download, which runs for as long as its client reads. */
  EXPORT(4);

  private static final int MAX_SINGLE_BYTES = 1 << 10;
  private static final int MAX_AWAITED_BYTES = 16 << 10;
  private static final Splitter PAIRS = Splitter.on('&').omitEmptyStrings();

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
   * Returns the class of a call, given that this is the class of its method.
   *
   * @param bytes the size of its request
   */
  private CallClass forSize(long bytes) {
    if (this == BATCH && bytes <= MAX_SINGLE_BYTES) {
      return SINGLE;
    }
    return this == SINGLE && bytes > MAX_SINGLE_BYTES ? SCAN : this;
  }

  /** Returns the class of a REST request to a route of this class. */
  public CallClass forRequest(String query, long bytes) {
    if (this == BATCH) {
      // The libraries send concurrent quota checks together, and a flood of batches must not stop
      // them.
      return bytes <= MAX_AWAITED_BYTES && query.contains("returning=") ? SINGLE : forSize(bytes);
    }
    if ((this == SCAN || this == TOP) && query.contains("format=csv")) {
      return EXPORT;
    }
    return this == TOP
            && !PAIRS.splitToStream(query).allMatch(pair -> CACHED.contains(pair.split("=", 2)[0]))
        ? SCAN
        : this;
  }

  /**
   * Returns the class of a call to an RPC of this class. A general query may be a count, a rank or
   * a top K.
   */
  public CallClass forMessage(Message request, long bytes) {
    if (request instanceof QueryRequest query && SmallReads.isSmall(query)) {
      return query.getRankOf().isEmpty() ? SINGLE : RANK;
    }
    if (this == TOP || request instanceof QueryRequest) {
      return isCached(request) ? TOP : SCAN;
    }
    return forSize(bytes);
  }

  private static boolean isCached(Message request) {
    return request.getAllFields().entrySet().stream()
        .allMatch(field ->
            CACHED.contains(field.getKey().getName())
                && (!(field.getValue() instanceof Message nested) || isCached(nested)));
  }
}
