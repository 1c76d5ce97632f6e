package org.tallyring.shardserver.engine.counts;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.tallyring.shardserver.engine.deduplication.Varints;

/** A growing buffer of varints and bytes. Protobuf's streams cost more than a small bucket does. */
public final class PageBuffer {

  private ByteBuffer buffer = ByteBuffer.allocate(128);

  PageBuffer() {}

  public PageBuffer put(long value) {
    reserve(Varints.MAX_BYTES);
    Varints.put(buffer, value);
    return this;
  }

  public PageBuffer putSigned(long value) {
    return put(CodedOutputStream.encodeZigZag64(value));
  }

  /** Reads a result of {@link #putSigned}. */
  public static long getSigned(ByteBuffer in) {
    return CodedInputStream.decodeZigZag64(Varints.get(in));
  }

  /** Appends a length and that many bytes. */
  public void putDelimited(ByteString bytes) {
    put(bytes.size()).reserve(bytes.size());
    bytes.copyTo(buffer);
  }

  void putDelimited(PageBuffer other) {
    put(other.size()).putBytes(other.buffer.array(), 0, other.size());
  }

  /** Reads a result of {@link #putDelimited}. */
  public static ByteString getDelimited(ByteBuffer in) {
    return ByteString.copyFrom(in, (int) Varints.get(in));
  }

  void putBytes(byte[] bytes, int offset, int length) {
    reserve(length);
    buffer.put(bytes, offset, length);
  }

  int size() {
    return buffer.position();
  }

  void clear() {
    buffer.clear();
  }

  byte[] toByteArray() {
    return Arrays.copyOf(buffer.array(), size());
  }

  private void reserve(int bytes) {
    if (buffer.remaining() < bytes) {
      buffer = ByteBuffer.allocate(2 * size() + bytes).put(buffer.flip());
    }
  }
}
