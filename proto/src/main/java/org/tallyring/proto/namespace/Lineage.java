package org.tallyring.proto.namespace;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.proto.v1.JournalCut;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RestoreOrigin;

/**
 * Pure functions on the descent of a namespace. A restore continues a lineage under a new uid,
 * whereas a namespace that only reuses a name starts another.
 */
public final class Lineage {

  /** Each range stores the positions of all, so their total size is quadratic. */
  public static final int MAX_RANGES = 1_024;

  private static final int MAX_UIDS = 64;

  private Lineage() {}

  /** The uid of a namespace, and then those whose counts it may have, latest first. */
  public static List<Long> uids(NamespaceDefinition namespace) {
    Stream<Long> earlier =
        namespace.hasRestoredFrom()
            ? namespace.getRestoredFrom().getUidsList().stream()
            : replaced(namespace);
    return Stream.concat(Stream.of(namespace.getUid()), earlier)
        .distinct()
        .limit(MAX_UIDS)
        .toList();
  }

  /** Whether a namespace has one of these uids, was restored from one, or has replaced one. */
  public static boolean continues(NamespaceDefinition namespace, Collection<Long> uids) {
    return Stream.concat(uids(namespace).stream(), replaced(namespace)).anyMatch(uids::contains);
  }

  private static Stream<Long> replaced(NamespaceDefinition namespace) {
    return Stream.concat(
            Stream.of(namespace.getReplacesUid()),
            Lists.reverse(namespace.getFormerUidsList()).stream())
        .filter(uid -> uid != 0);
  }

  /** The origin of a namespace that is restored from a captured one. */
  public static RestoreOrigin origin(NamespaceDefinition captured, JournalCut cut) {
    RestoreOrigin.Builder origin =
        RestoreOrigin.newBuilder().setNamespace(captured.getName()).addAllUids(uids(captured));
    return (positions(cut).isEmpty() ? origin : origin.setCut(cut)).build();
  }

  /** Packs the positions of all ranges. The cut is empty if one is unset, or there are too many. */
  public static JournalCut cut(String clusterId, List<JournalPosition> positions) {
    if (positions.size() > MAX_RANGES || positions.contains(JournalPosition.getDefaultInstance())) {
      return JournalCut.getDefaultInstance();
    }
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      for (JournalPosition position : positions) {
        out.writeInt64NoTag(position.getSegment());
        out.writeInt64NoTag(position.getEntry());
        out.writeUInt32NoTag(position.getPart());
      }
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return JournalCut.newBuilder()
        .setClusterId(clusterId)
        .setPositions(bytes.toByteString())
        .build();
  }

  /** The positions of a cut, by range; empty if it is unknown or malformed. */
  public static List<JournalPosition> positions(JournalCut cut) {
    List<JournalPosition> positions = new ArrayList<>();
    CodedInputStream in = cut.getPositions().newCodedInput();
    try {
      while (!in.isAtEnd() && positions.size() < MAX_RANGES) {
        positions.add(
            JournalPosition.newBuilder()
                .setSegment(in.readInt64())
                .setEntry(in.readInt64())
                .setPart(in.readUInt32())
                .build());
      }
      return in.isAtEnd() ? List.copyOf(positions) : List.of();
    } catch (IOException malformed) {
      return List.of();
    }
  }
}
