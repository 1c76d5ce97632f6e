package org.tallyring.shardserver.grpc.event;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.StatusRuntimeException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EventPosition;
import org.tallyring.proto.internal.v1.EventPositions;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Encodes where a cluster-wide watch resumes: the last event number of each range, the cluster name
 * and a checksum, in URL-safe Base64.
 */
public final class ResumeToken {

  private static final String FIELD = "resume_token";

  private ResumeToken() {}

  /** Encodes the number of the last event seen in each range. */
  public static String of(String cluster, Map<Integer, Long> positions) {
    EventPositions.Builder content = EventPositions.newBuilder().setCluster(cluster);
    new TreeMap<>(positions)
        .forEach(
            (rangeId, number) ->
                content.addPositions(
                    EventPosition.newBuilder().setRangeId(rangeId).setNumber(number)));
    byte[] bytes = content.build().toByteArray();
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(
            ByteBuffer.allocate(Integer.BYTES + bytes.length)
                .putInt(checksum(bytes))
                .put(bytes)
                .array());
  }

  /**
   * Decodes a token.
   *
   * @throws StatusRuntimeException if it is malformed or from another cluster
   */
  static Map<Integer, Long> positions(String cluster, int rangeCount, String token) {
    EventPositions content = content(token);
    if (!content.getCluster().equals(cluster)) {
      throw bad(
          "issued by cluster "
              + content.getCluster()
              + " (expected: a token of cluster "
              + cluster
              + ")");
    }
    Map<Integer, Long> positions = new TreeMap<>();
    for (EventPosition position : content.getPositionsList()) {
      if (Integer.compareUnsigned(position.getRangeId(), rangeCount) >= 0
          || position.getNumber() < 0) {
        throw bad("issued by another cluster (expected: a token of this cluster)");
      }
      positions.put(position.getRangeId(), position.getNumber());
    }
    return positions;
  }

  private static EventPositions content(String token) {
    try {
      ByteBuffer decoded = ByteBuffer.wrap(Base64.getUrlDecoder().decode(token));
      if (decoded.remaining() >= Integer.BYTES) {
        int expected = decoded.getInt();
        byte[] bytes =
            Arrays.copyOfRange(decoded.array(), decoded.position(), decoded.array().length);
        if (checksum(bytes) == expected) {
          return EventPositions.parseFrom(bytes);
        }
      }
    } catch (IllegalArgumentException | InvalidProtocolBufferException damaged) {
      throw damaged();
    }
    throw damaged();
  }

  private static StatusRuntimeException damaged() {
    return bad("malformed (expected: the token exactly as received)");
  }

  /** The error for a position beyond the range's last event. */
  static StatusRuntimeException aheadOfRange(int rangeId) {
    return bad(
        "ahead of the last event of range " + rangeId + " (expected: a token of this cluster)");
  }

  private static StatusRuntimeException bad(String problem) {
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_RESUME_TOKEN, FIELD, FIELD + ": " + problem);
  }

  private static int checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }
}
