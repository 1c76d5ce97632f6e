package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JoinedEntries;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDeleted;

final class JoinedEntryTest {

  private static JournalEntry entry(long uid) {
    return JournalEntry.newBuilder()
        .setNamespaceDeleted(NamespaceDeleted.newBuilder().setNamespaceUid(uid))
        .build();
  }

  private static byte[] joined(List<byte[]> parts) {
    ByteBuf buffer = JoinedEntry.of(parts);
    try {
      return ByteBufUtil.getBytes(buffer);
    } finally {
      buffer.release();
    }
  }

  @Test
  void encodingMatchesTheProtobufSchema() throws InvalidProtocolBufferException {
    List<byte[]> parts = new ArrayList<>();
    JoinedEntries.Builder expected = JoinedEntries.newBuilder();
    for (long uid = 1; uid < 300; uid++) {
      parts.add(entry(uid << uid % 60).toByteArray());
      expected.addEntries(entry(uid << uid % 60));
    }

    assertThat(JournalEntry.parseFrom(joined(parts)))
        .isEqualTo(JournalEntry.newBuilder().setJoined(expected).build());
  }

  @Test
  void splitsJoinedEntriesAndPassesOthersThrough() {
    List<byte[]> parts = List.of(entry(1).toByteArray(), new byte[0], entry(2).toByteArray());

    assertThat(JoinedEntry.parts(joined(parts))).containsExactlyElementsOf(parts);
    assertThat(JoinedEntry.parts(parts.get(0))).containsExactly(parts.get(0));
    assertThat(JoinedEntry.parts(parts.get(1))).containsExactly(parts.get(1));
  }
}
