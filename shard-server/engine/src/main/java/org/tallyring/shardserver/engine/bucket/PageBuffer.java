package org.tallyring.shardserver.engine.bucket;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.tallyring.shardserver.engine.deduplication.Varints;

/** A growing buffer of varints and bytes. Protobuf's streams cost more than a small bucket does. */
public final class PageBuffer {

  private byte[] buffer = new byte[128];
  private int size;

  PageBuffer() {}

  public PageBuffer put(long value) {
    reserve(Varints.MAX_BYTES);
    long rest = value;
    for (; rest >>> 7 != 0; rest >>>= 7) {
      buffer[size++] = (byte) (rest | 0x80);
    }
    buffer[size++] = (byte) rest;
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
    bytes.copyTo(buffer, size);
    size += bytes.size();
  }

  void putDelimited(PageBuffer other) {
    put(other.size()).putBytes(other.buffer, 0, other.size());
  }

  /** Reads a result of {@link #putDelimited}. */
  public static ByteString getDelimited(ByteBuffer in) {
    return ByteString.copyFrom(in, (int) Varints.get(in));
  }

  void putBytes(byte[] bytes, int offset, int length) {
    reserve(length);
    System.arraycopy(bytes, offset, buffer, size, length);
    size += length;
  }

  int size() {
    return size;
  }

  void clear() {
    size = 0;
  }

  byte[] toByteArray() {
    return Arrays.copyOf(buffer, size());
  }

  private void reserve(int bytes) {
    if (buffer.length - size < bytes) {
      buffer = Arrays.copyOf(buffer, 2 * size + bytes);
    }
  }
}
