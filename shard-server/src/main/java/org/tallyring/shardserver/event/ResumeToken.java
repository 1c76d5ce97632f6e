package org.tallyring.shardserver.event;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.StatusRuntimeException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EventPositions;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Encodes where a cluster-wide watch resumes: the last event number of each range, the cluster name
 * and a checksum, in URL-safe Base64.
 */
public final class ResumeToken {

  private static final String FIELD = "resume_token";

  private ResumeToken() {}

  /** Encodes the last event number of every range, compactly enough for an HTTP header. */
  public static String of(String cluster, Map<Integer, Long> positions) {
    long base = Collections.min(positions.values());
    int width = Long.SIZE - Long.numberOfLeadingZeros(Collections.max(positions.values()) - base);
    BitSet offsets = new BitSet();
    positions.forEach((rangeId, number) -> {
      for (int bit = 0; bit < width; bit++) {
        offsets.set(rangeId * width + bit, (((number - base) >>> bit) & 1) != 0);
      }
    });
    return encode(
        EventPositions.newBuilder()
            .setCluster(cluster)
            .setRangeCount(positions.size())
            .setBase(base)
            .setOffsetBits(width)
            .setOffsets(ByteString.copyFrom(offsets.toByteArray())));
  }

  private static Map<Integer, Long> unpack(EventPositions content) {
    int width = content.getOffsetBits();
    if (width < 0 || width >= Long.SIZE) {
      throw damaged();
    }
    BitSet offsets = BitSet.valueOf(content.getOffsets().toByteArray());
    Map<Integer, Long> positions = new TreeMap<>();
    for (int id = 0; id < content.getRangeCount(); id++) {
      long[] offset = offsets.get(id * width, (id + 1) * width).toLongArray();
      long number = content.getBase() + (offset.length == 0 ? 0 : offset[0]);
      if (number < 0) {
        throw damaged();
      }
      positions.put(id, number);
    }
    return positions;
  }

  private static String encode(EventPositions.Builder content) {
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
    if (content.getRangeCount() != rangeCount) {
      throw bad(
          "issued for %s ranges, but the cluster has %s. Watch again without a token"
              .formatted(content.getRangeCount(), rangeCount));
    }
    return unpack(content);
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
