package org.tallyring.proto.recording;

import com.google.protobuf.ByteString;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.RecordBatch;

/**
 * Expands compact journal batches, which store each key and label value once, to the form that
 * every reader supports: one key per row, and label sets with names and values.
 */
public final class BatchExpander {

  private BatchExpander() {}

  public static RecordBatch of(RecordBatch batch) {
    if (batch.getKeyRowsCount() == 0 && batch.getLabelSetValuesCount() == 0) {
      return batch;
    }
    RecordBatch.Builder expanded =
        batch.toBuilder().clearKeyRows().clearLabelNames().clearLabelValues().clearLabelSetValues();
    addKeys(batch, expanded);
    addLabelSets(batch, expanded);
    return expanded.build();
  }

  private static void addKeys(RecordBatch batch, RecordBatch.Builder expanded) {
    int[] starts = new int[batch.getKeyLengthsCount()];
    ByteString.Output keys = ByteString.newOutput();
    int end = 0;
    int shared = 0;
    for (int row = 0; row < starts.length; row++) {
      starts[row] = end;
      end += batch.getKeyLengths(row);
      int owner = batch.getKeyLengths(row) == 0 ? batch.getKeyRows(shared++) : row;
      int length = batch.getKeyLengths(owner);
      expanded.setKeyLengths(row, length);
      keys.write(
          batch.getKeys().substring(starts[owner], starts[owner] + length).toByteArray(),
          0,
          length);
    }
    expanded.setKeys(keys.toByteString());
  }

  private static void addLabelSets(RecordBatch batch, RecordBatch.Builder expanded) {
    int names = batch.getLabelNamesCount();
    for (int first = 0; first < batch.getLabelSetValuesCount(); first += names) {
      LabelSet.Builder set = LabelSet.newBuilder();
      for (int name = 0; name < names; name++) {
        int value = batch.getLabelSetValues(first + name);
        if (value > 0) {
          set.putLabels(batch.getLabelNames(name), batch.getLabelValues(value - 1));
        }
      }
      expanded.addLabelSets(set);
    }
  }
}
