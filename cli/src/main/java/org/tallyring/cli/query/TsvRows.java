package org.tallyring.cli.query;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.query.text.ResultTable;

/** Converts a result to TSV rows. A row without an earlier value has no comparison cells. */
final class TsvRows {
  private TsvRows() {}

  static List<List<Object>> of(Result result) {
    Iterator<List<Object>> complete = result.table().rows().iterator();
    // For compatibility with released output, a key's previous rank appears only in the table and
    // in JSON.
    boolean compared = !(result.isRank() && result.request().getComparePrevious());
    List<List<Object>> rows = new ArrayList<>();
    for (Result.Leaf leaf : result.leaves()) {
      List<Object> all = complete.next();
      if (!compared || !leaf.row().hasCompared()) {
        rows.add(leaf.cells());
      } else if (result.innermost() == Dimension.Kind.KIND_KEY) {
        // For compatibility with released output, rankings have two comparison columns, regardless
        // of --include.
        List<Object> cells = new ArrayList<>(leaf.cells());
        cells.add(leaf.row().getCompared().getRank());
        cells.add(result.value(leaf.row().getCompared()));
        rows.add(cells);
      } else {
        rows.add(all);
      }
    }
    if (ResultTable.endsWithRank(result.request(), result.response())) {
      // For compatibility with released output: without a header, a script cannot skip a column.
      rows.replaceAll(row -> row.subList(0, row.size() - 1));
    }
    if (result.isBreakdown()) {
      rows.add(List.of("others", result.amount(result.response().getOthers())));
    }
    return rows;
  }
}
