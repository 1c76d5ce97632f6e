package org.tallyring.cli.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import org.tallyring.proto.internal.v1.SnapshotHead;
import org.tallyring.proto.internal.v1.SnapshotPiece;

/**
 * The start of a namespace's state in one range, split after its head. The head has totals of the
 * whole range, with which a write to any namespace would change the blocks of all.
 */
record SavedRange(SnapshotHead head, ByteString rest) {

  static SavedRange parse(ByteString state) throws IOException {
    CodedInputStream in = state.newCodedInput();
    SnapshotHead head = SnapshotPiece.parseFrom(in.readBytes()).getHead();
    return new SavedRange(head, state.substring(in.getTotalBytesRead()));
  }

  /** The bytes to store. */
  ByteString withoutTotals() throws IOException {
    return with(
        SnapshotHead.newBuilder().setFormat(head.getFormat()).setRangeId(head.getRangeId()));
  }

  /** The bytes to restore, whose head bounds their counts again. */
  ByteString withAbsoluteSum(long absoluteSum) throws IOException {
    return with(head.toBuilder().setAbsoluteSum(Math.max(head.getAbsoluteSum(), absoluteSum)));
  }

  private ByteString with(SnapshotHead.Builder newHead) throws IOException {
    ByteString.Output out = ByteString.newOutput();
    SnapshotPiece.newBuilder().setHead(newHead).build().writeDelimitedTo(out);
    return out.toByteString().concat(rest);
  }
}
