package org.tallyring.shardserver.journal;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An entry that serializes itself once, directly into the journal's buffer, so that an append
 * allocates no temporary array.
 */
public interface EntryBytes {

  /** The serialized size in bytes. */
  int size();

  /** Writes exactly {@link #size} bytes. The caller guarantees that they fit. */
  void writeTo(ByteBuffer destination);

  /** Wraps a protobuf message. */
  static EntryBytes of(MessageLite message) {
    return new EntryBytes() {
      @Override
      public int size() {
        return message.getSerializedSize();
      }

      @Override
      public void writeTo(ByteBuffer destination) {
        CodedOutputStream output = CodedOutputStream.newInstance(destination);
        try {
          message.writeTo(output);
          output.flush();
        } catch (IOException noRoom) {
          throw new IllegalStateException(
              "A journal entry does not match its declared size", noRoom);
        }
      }
    };
  }
}
