package org.tallyring.query.result;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.CRC32;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.plan.QueryErrors;
import org.tallyring.query.plan.QueryPlan;

/**
 * Encodes cursors as URL-safe page tokens. The checksum detects corruption. It is not a signature:
 * a forged token reads only what its caller may read anyway.
 */
public final class PageTokens {

  /** Part of the checksum, so that the tokens of a release with another cursor are rejected. */
  private static final byte FORMAT = 3;

  private PageTokens() {}

  static String of(PageCursor cursor) {
    byte[] content = cursor.toByteArray();
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(
            ByteBuffer.allocate(Integer.BYTES + content.length)
                .putInt(checksum(content))
                .put(content)
                .array());
  }

  /** The hash that ties a token to a query, whatever its page size and offset. */
  public static int hash(QueryPlan plan) {
    QueryRequest query =
        plan.request().toBuilder()
            .setNamespace(Long.toString(plan.namespace().getUid()))
            .setMetric(plan.metric().getName())
            .clearPageSize()
            .clearPageToken()
            .clearOffset()
            .clearRequireComplete()
            .clearAllowPartial()
            .build();
    return checksum(query.toByteArray());
  }

  /**
   * The cursor of a query's token.
   *
   * @throws io.grpc.StatusRuntimeException BAD_CURSOR
   */
  public static PageCursor read(QueryPlan plan, int rangeCount) {
    PageCursor cursor = decode(plan.request().getPageToken()).orElseThrow(() -> invalid("damaged"));
    if (cursor.getRangeCount() != rangeCount) {
      throw invalid("of a cluster with " + cursor.getRangeCount() + " ranges");
    }
    if (cursor.getQueryHash() != hash(plan)) {
      throw invalid("of another query");
    }
    return cursor;
  }

  private static Optional<PageCursor> decode(String token) {
    try {
      ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(token));
      int checksum = bytes.getInt();
      byte[] content = new byte[bytes.remaining()];
      bytes.get(content);
      return checksum == checksum(content)
          ? Optional.of(PageCursor.parseFrom(content))
          : Optional.empty();
    } catch (IllegalArgumentException
        | BufferUnderflowException
        | InvalidProtocolBufferException damaged) {
      return Optional.empty();
    }
  }

  private static int checksum(byte[] content) {
    CRC32 checksum = new CRC32();
    checksum.update(FORMAT);
    checksum.update(content);
    return (int) checksum.getValue();
  }

  private static RuntimeException invalid(String problem) {
    return QueryErrors.invalid(
        ErrorReason.ERROR_REASON_BAD_CURSOR,
        "page_token",
        problem,
        "the next_page_token of a page of this ranking");
  }
}
