package org.tallyring.cli.backup;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.proto.internal.v1.BackedUpFile;
import org.tallyring.proto.internal.v1.BackedUpRange;
import org.tallyring.proto.internal.v1.BackupBlock;
import org.tallyring.proto.v1.BackUpRangeResponse;
import org.tallyring.proto.v1.HistoryFile;

/** Cuts one range's state and files of one namespace into blocks. Not thread-safe. */
final class RangeDownload {

  /** Stores a block. */
  interface Sink {
    BackupBlock put(ByteString content) throws IOException;
  }

  private final int rangeId;
  private final int maxSmallBytes;
  private final Map<HistoryFile, BackedUpFile> known;
  private final Sink sink;
  private final BackedUpRange.Builder range = BackedUpRange.newBuilder();
  private final List<BackedUpFile> files = new ArrayList<>();
  private final List<BackupBlock> stored = new ArrayList<>();
  private ByteString buffer = ByteString.EMPTY;
  private ByteString smallState = ByteString.EMPTY;
  private long absoluteSum;
  private int storageFormat;

  /** The file being received; null during the state. */
  private @Nullable HistoryFile file;

  /**
   * A finished download.
   *
   * @param smallState the state, if it is too small for a block of its own
   */
  record Result(
      BackedUpRange range,
      ByteString smallState,
      List<BackedUpFile> files,
      long absoluteSum,
      int storageFormat) {}

  /**
   * Starts a download.
   *
   * @param known the range's files in the repository, to which it adds
   */
  RangeDownload(int rangeId, int maxSmallBytes, Map<HistoryFile, BackedUpFile> known, Sink sink) {
    this.rangeId = rangeId;
    this.maxSmallBytes = maxSmallBytes;
    this.known = known;
    this.sink = sink;
  }

  void accept(BackUpRangeResponse response) throws IOException {
    switch (response.getContentCase()) {
      case KEYS -> range.setKeys(response.getKeys()).setUpTo(response.getUpTo());
      case STATE -> appendState(response.getState());
      case FILE -> {
        endPart();
        file = response.getFile();
      }
      case FILE_DATA -> append(response.getFileData());
      case CONTENT_NOT_SET ->
          throw CliException.usage("the server is of a later release. Back up with that release");
    }
  }

  Result finish() throws IOException {
    endPart();
    return new Result(range.build(), smallState, files, absoluteSum, storageFormat);
  }

  private void appendState(ByteString chunk) throws IOException {
    if (buffer.isEmpty() && stored.isEmpty()) {
      SavedRange first = SavedRange.parse(chunk);
      absoluteSum = first.head().getAbsoluteSum();
      storageFormat = first.head().getFormat();
      append(first.withoutTotals());
    } else {
      append(chunk);
    }
  }

  /** Does not split a message, so that a block of the state has whole pieces. */
  private void append(ByteString bytes) throws IOException {
    buffer = buffer.concat(bytes);
    if (buffer.size() >= BlockStore.BLOCK_BYTES) {
      stored.add(sink.put(buffer));
      buffer = ByteString.EMPTY;
    }
  }

  private void endPart() throws IOException {
    HistoryFile ended = file;
    if (ended == null && stored.isEmpty() && buffer.size() <= maxSmallBytes) {
      smallState = buffer;
    } else if (!buffer.isEmpty()) {
      stored.add(sink.put(buffer));
    }
    if (ended == null) {
      range.addAllState(stored).setSmallStateBytes(smallState.size());
    } else {
      BackedUpFile skipped = stored.isEmpty() ? known.get(ended) : null;
      files.add(skipped == null ? received(ended) : skipped);
      range.addFileIds(ended.getId());
    }
    buffer = ByteString.EMPTY;
    stored.clear();
  }

  private BackedUpFile received(HistoryFile ended) {
    if (stored.stream().mapToLong(BackupBlock::getBytes).sum() != ended.getBytes()) {
      throw CliException.failed(
          "history file %d of range %d is incomplete. Run `tally verify`"
              .formatted(ended.getId(), rangeId));
    }
    BackedUpFile complete =
        BackedUpFile.newBuilder().setFile(ended).setRangeId(rangeId).addAllBlocks(stored).build();
    known.put(ended, complete);
    return complete;
  }
}
