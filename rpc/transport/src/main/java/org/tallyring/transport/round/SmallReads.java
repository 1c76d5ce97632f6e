package org.tallyring.transport.round;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.util.Objects;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Window;

/** Decides which reads may travel in a round: those whose work and response are small. */
public final class SmallReads {
  private static final int MAX_KEYS = 8;
  private static final int MAX_NEIGHBORS = 10;
  private static final int MAX_EXCLUDED_KEYS = 32;

  private SmallReads() {}

  /** Whether a request counts a few keys, ranks one, or is a step of a few ranks. */
  public static boolean isSmall(Object request) {
    if (request instanceof GetCountsRequest counts) {
      return counts.getKeysCount() <= MAX_KEYS;
    }
    if (request instanceof GetRankRequest rank) {
      return rank.getNeighbors() <= MAX_NEIGHBORS;
    }
    if (request instanceof QueryRequest query) {
      return query.getByCount() == 0
          && query.getStep() == Window.WINDOW_UNSPECIFIED
          && query.getKeysCount() <= MAX_KEYS
          && query.getNeighbors() <= MAX_NEIGHBORS
          && query.getRanksOfCount() == 0
          && query.getExceptCount() <= MAX_EXCLUDED_KEYS
          && (query.getKeysCount() > 0 || !query.getRankOf().isEmpty());
    }
    return request instanceof ScanRequest scan
        && scan.getPlan().getBy().isEmpty()
        && scan.getPlan().getSlicesCount() == 0
        && scan.getPlan().getExceptCount() <= MAX_EXCLUDED_KEYS
        && scan.getPlan().getKeysCount() <= Rounds.MAX_CALLS
        && scan.getRows().getProbesCount() <= Rounds.MAX_CALLS
        && scan.getRows().getNeighbors() <= MAX_NEIGHBORS
        && (scan.getRowOnly() || scan.getRows().getProbesCount() > 0);
  }

  /** Decodes a message of a method. The marshaller's own stream would copy it first. */
  @SuppressWarnings("unchecked") // A prototype has the type of its marshaller.
  static <T> T decode(MethodDescriptor.Marshaller<T> marshaller, ByteString message)
      throws InvalidProtocolBufferException {
    T prototype = ((MethodDescriptor.PrototypeMarshaller<T>) marshaller).getMessagePrototype();
    return (T)
        ((MessageLite) Objects.requireNonNull(prototype)).getParserForType().parseFrom(message);
  }
}
