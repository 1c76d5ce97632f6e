package org.tallyring.query;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.QueryValidator;
import org.tallyring.query.text.QueryForm;

/** A namespace and a clock for tests, and queries written as REST parameters. */
public final class Fixtures {

  /** A Wednesday. */
  public static final long NOW = millis("2024-03-13T12:30:00Z");

  public static final NamespaceDefinition NAMESPACE =
      NamespaceDefinition.newBuilder()
          .setName("shop")
          .setUid(7)
          .addMetrics(MetricDefinition.newBuilder().setName("views").addLabels("country"))
          .addMetrics(MetricDefinition.newBuilder().setName("sales").addLabels("country"))
          .addMetrics(MetricDefinition.newBuilder().setName("revenue").setScale(2))
          .addMetrics(
              MetricDefinition.newBuilder()
                  .setName("hot")
                  .setHeavyHitters(HeavyHitters.getDefaultInstance()))
          .build();

  private Fixtures() {}

  public static long millis(String time) {
    return Instant.parse(time).toEpochMilli();
  }

  /** Parses and validates parameters such as {@code by=key&k=3}. */
  public static QueryPlan plan(String query) {
    Map<String, List<String>> values = new HashMap<>();
    for (String parameter : Splitter.on('&').omitEmptyStrings().split(query)) {
      List<String> parts = Splitter.on('=').limit(2).splitToList(parameter);
      values.computeIfAbsent(parts.get(0), name -> new ArrayList<>()).add(parts.get(1));
    }
    return QueryValidator.validate(
        QueryForm.QUERY.parse(values, ByteString.EMPTY).build(), NAMESPACE);
  }
}
