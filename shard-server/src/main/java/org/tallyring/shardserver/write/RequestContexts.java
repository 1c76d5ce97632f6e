package org.tallyring.shardserver.write;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.Status;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RequestContext;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.KeptValue;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;

/**
 * Writes and reads the {@link RequestContext} of a batch. A range returns it to each retry, which
 * can then interpret the first attempt's response although the definitions have changed.
 *
 * <p>A context takes heap for an hour, so it is empty for most batches.
 */
final class RequestContexts {

  private static final MetricDefinition PLAIN = MetricDefinition.getDefaultInstance();

  private RequestContexts() {}

  /** Describes how the increments of a batch were converted. */
  static RequestContext.Builder describe(
      Conversion conversion, List<Integer> increments, boolean hasResults) {
    RequestContext.Builder context = RequestContext.newBuilder();
    boolean hasAmounts = false;
    for (Integer index : increments) {
      hasAmounts |= conversion.received().getIncrements(index).getAmountsCount() > 0;
      Status failure = conversion.failures().get(index);
      if (failure != null) {
        context.putFailures(index, Errors.reasonOf(failure));
      }
    }
    if (hasResults) {
      List<MetricDefinition> metrics =
          names(conversion, increments).stream()
              .map(name -> units(Namespaces.metric(conversion.namespace(), name).orElse(PLAIN)))
              .toList();
      // The rows of amounts also change with a strategy swap, which a definition does not record.
      if (hasAmounts || !metrics.stream().allMatch(PLAIN::equals)) {
        context.addAllMetrics(metrics);
      }
    }
    return context;
  }

  /** The context of the attempt that a response repeats; empty if it has none. */
  static RequestContext of(RecordStreamResponse response) {
    try {
      return RequestContext.parseFrom(response.getResults().getRequestContext());
    } catch (InvalidProtocolBufferException notFromAShard) {
      return RequestContext.getDefaultInstance();
    }
  }

  /** Converts the increments of a duplicate batch as the attempt that counted them did. */
  static Conversion original(RecordCall call, List<Integer> increments, RequestContext context) {
    Conversion current = call.conversion();
    List<String> names = names(current, increments);
    NamespaceDefinition.Builder original = NamespaceDefinition.newBuilder();
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      MetricDefinition now = Namespaces.metric(current.namespace(), name).orElse(PLAIN);
      MetricDefinition then = units(now);
      if (context.getMetricsCount() == names.size()) {
        then = context.getMetrics(i);
      } else if (current.namespace().containsDeletedMetrics(name)) {
        then = PLAIN;
      } else if (now.getName().isEmpty()) {
        // Nothing recorded the scale of this deleted metric.
        return current;
      }
      // The whole definition decides the warning of a quota.
      original.addMetrics((then.equals(units(now)) ? now : then).toBuilder().setName(name));
    }
    return RowUnits.convert(current.received(), original.build(), increments, OptionalLong.empty());
  }

  private static List<String> names(Conversion conversion, List<Integer> increments) {
    Set<String> names = new TreeSet<>();
    for (int index : increments) {
      names.addAll(Conversion.metrics(conversion.received().getIncrements(index)));
    }
    return List.copyOf(names);
  }

  /** Reduces a definition to what {@link RowUnits} depends on. */
  private static MetricDefinition units(MetricDefinition metric) {
    MetricDefinition.Builder units =
        MetricDefinition.newBuilder().setScale(metric.getScale()).setRound(metric.getRound());
    if (metric.hasDistinct()) {
      units.setDistinct(Distinct.getDefaultInstance());
    } else if (Values.areKeptBy(metric)) {
      units.setLast(KeptValue.getDefaultInstance());
    }
    return units.build();
  }
}
