package org.tallyring.shardserver.write;

import com.google.common.collect.Iterables;
import com.google.rpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;

/**
 * A request as {@link RowUnits} converted it under one definition of its namespace. Another attempt
 * of the request may have another conversion.
 *
 * @param request in minor units. An increment in {@code failures} has the invalid delta 0, so that
 *     it is rejected where all others are
 * @param failures by index, why an increment cannot be converted
 * @param empty the indexes of the increments that add nothing, and so have no row
 */
record Conversion(
    NamespaceDefinition namespace,
    RecordRequest received,
    RecordRequest request,
    Map<Integer, Status> failures,
    Set<Integer> empty) {

  /** The names of the metrics that an increment counts in. */
  static Set<String> metrics(Increment increment) {
    return increment.getAmountsCount() == 0
        ? Set.of(increment.getMetric())
        : increment.getAmountsMap().keySet();
  }

  /** Whether one of an increment's converted amounts becomes a row. */
  static boolean hasRow(MetricDefinition metric, Amount amount) {
    return Values.areKeptBy(metric) || amount.getInteger() != 0;
  }

  /** Whether every increment only reads its quota. */
  boolean onlyReadsQuotas() {
    return empty.size() == request.getIncrementsCount()
        && Iterables.all(request.getIncrementsList(), Increment::hasLimited);
  }

  /** For each row of a batch of these increments, the index of its increment. */
  List<Integer> rows(List<Integer> increments) {
    List<Integer> rows = new ArrayList<>();
    for (int index : increments) {
      Map<String, Amount> amounts = request.getIncrements(index).getAmountsMap();
      if (amounts.isEmpty() && !empty.contains(index)) {
        rows.add(index);
      }
      amounts.forEach((name, amount) -> {
        if (hasRow(Namespaces.metric(namespace, name).orElseThrow(), amount)) {
          rows.add(index);
        }
      });
    }
    return rows;
  }
}
