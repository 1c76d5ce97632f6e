package org.tallyring.shardserver.journal.inmemory;

import java.nio.ByteBuffer;
import org.tallyring.shardserver.journal.EntryBytes;

/** An entry of opaque bytes. */
public record StoredBytes(byte[] bytes) implements EntryBytes {

  /** The bytes that an append would store. */
  public static byte[] of(EntryBytes entry) {
    byte[] bytes = new byte[entry.size()];
    entry.writeTo(ByteBuffer.wrap(bytes));
    return bytes;
  }

  @Override
  public int size() {
    return bytes.length;
  }

  @Override
  public void writeTo(ByteBuffer destination) {
    destination.put(bytes);
  }
}
