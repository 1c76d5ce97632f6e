package org.tallyring.shardserver.namespace;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.Iterables;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.query.usual.UsualHistory;
import org.tallyring.shardserver.alert.WebhookVersions;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.engine.strategy.Strategy;

/**
 * Changes namespace definitions optimistically: read, validate, compare-and-set, and retry on a
 * conflict. Blocks.
 */
public final class NamespaceEditor {

  private static final String DEFAULT_METRIC = "clicks";

  /** Even with the longest names, a list of these fits into ZooKeeper's limit of 1 MB. */
  private static final int MAX_NAMESPACES = 12_000;

  /** ZooKeeper closes the connection of a client that writes 1 MB. */
  private static final int MAX_DEFINITION_BYTES = 512 << 10;

  private final NamespaceStore store;
  private final IntSupplier namespaceCount;
  private final Random random = new SecureRandom();

  public NamespaceEditor(NamespaceStore store, IntSupplier namespaceCount) {
    this.namespaceCount = namespaceCount;
    this.store = store;
  }

  /** Creates a namespace. Idempotent: returns the stored definition if it matches the request. */
  public NamespaceDefinition create(NamespaceDefinition wanted) {
    NameChecks.check("namespace.name", wanted.getName());
    NamespaceDefinition.Builder definition =
        TimeZones.complete(wanted).toBuilder()
            .setUid(random.nextLong(Long.MAX_VALUE) + 1)
            .setRevision(1)
            .clearReplacesUid()
            .clearFormerUids()
            .clearRestoredFrom()
            .clearDeletedMetrics()
            .clearWebhooks()
            .addAllWebhooks(WebhookVersions.created(wanted.getWebhooksList()));
    if (definition.getMetricsCount() == 0) {
      definition.addMetrics(MetricDefinition.newBuilder().setName(DEFAULT_METRIC));
    }
    if (!wanted.hasEventIdHorizonMillis()) {
      definition.setEventIdHorizonMillis(Namespaces.NEW_EVENT_ID_HORIZON_MILLIS);
    }
    check(definition.build());
    wanted.getWebhooksList().forEach(webhook -> WebhookChecks.checkRules(webhook, wanted));
    LimitChecks.checkMetricLimit(definition.build());
    checkSize(definition.build());
    while (true) {
      if (!isFull() && succeeds(store.compareAndSet(Versioned.ABSENT, definition.build()))) {
        return definition.build();
      }
      Versioned<NamespaceDefinition> stored = await(store.read(wanted.getName()));
      if (stored.version() != Versioned.ABSENT) {
        requireSame(stored.value(), wanted, definition.build());
        return stored.value();
      }
      if (isFull()) {
        throw LimitErrors.fixed(
            "namespaces",
            "cannot create namespace %s: the cluster has reached its limit of %d namespaces. Delete one, or use another cluster"
                .formatted(wanted.getName(), MAX_NAMESPACES));
      }
      // The namespace has been deleted since the conflict.
    }
  }

  /** Waits for a compare-and-set, and returns false after a conflict. */
  private static boolean succeeds(CompletableFuture<?> write) {
    try {
      await(write);
      return true;
    } catch (ConflictException conflict) {
      return false;
    }
  }

  private Versioned<NamespaceDefinition> read(String name) {
    return NamespaceDirectory.existing(name, await(store.read(name)));
  }

  private boolean isFull() {
    return namespaceCount.getAsInt() >= MAX_NAMESPACES;
  }

  private static void checkSize(NamespaceDefinition definition) {
    if (definition.getSerializedSize() > MAX_DEFINITION_BYTES) {
      throw LimitErrors.fixed(
          "definition_bytes",
          "the definition of namespace %s would exceed %d bytes, including the names of its deleted metrics. Use a new namespace"
              .formatted(definition.getName(), MAX_DEFINITION_BYTES));
    }
  }

  /** Validates a complete definition. */
  public static void check(NamespaceDefinition definition) {
    NameChecks.check("namespace.name", definition.getName());
    MetricChecks.check(definition.getMetricsList());
    AttributeChecks.check(definition);
    RuleChecks.check(definition);
    WebhookChecks.check(definition);
    DurationChecks.check(definition);
    LimitChecks.check(definition.getLimits());
  }

  private static void requireSame(
      NamespaceDefinition stored, NamespaceDefinition wanted, NamespaceDefinition completed) {
    NamespaceDefinition comparable = withoutOmittedSettings(stored, wanted, completed);
    comparable = withoutAdditions(TimeZones.inZoneOf(comparable, completed), completed);
    if (!userFields(comparable).equals(userFields(completed))) {
      throw exists(
          "namespace "
              + wanted.getName()
              + " already exists with another definition. Use another name, or"
              + " change its settings with `tally namespace set`");
    }
  }

  /**
   * Strips the settings that the create request omits from a stored definition. Operators change
   * those, and a service that creates its namespace at every start must still start afterwards.
   */
  private static NamespaceDefinition withoutOmittedSettings(
      NamespaceDefinition stored, NamespaceDefinition wanted, NamespaceDefinition completed) {
    NamespaceDefinition.Builder stripped = stored.toBuilder();
    if (!wanted.hasEventIdHorizonMillis()) {
      stripped.setEventIdHorizonMillis(completed.getEventIdHorizonMillis());
    }
    if (!wanted.hasLatenessMillis()) {
      stripped.clearLatenessMillis();
    }
    if (!wanted.hasRetention()) {
      stripped.clearRetention();
    }
    if (!wanted.hasKeyTtlMillis()) {
      stripped.clearKeyTtlMillis();
    }
    if (!wanted.hasLimits()) {
      stripped.clearLimits();
    }
    return stripped.build();
  }

  /**
   * Strips metrics, attributes, rules and webhooks that were added after creation from a stored
   * definition. Otherwise a service that creates its namespace at every start would fail once an
   * operator had added a threshold rule.
   */
  private static NamespaceDefinition withoutAdditions(
      NamespaceDefinition stored, NamespaceDefinition wanted) {
    for (MetricDefinition metric : wanted.getMetricsList()) {
      int index = metricIndex(stored, metric.getName());
      if (index < 0) {
        throw exists(
            "namespace "
                + stored.getName()
                + " already exists without the metric "
                + metric.getName()
                + ". Use another name, or add the metric with `tally metric create`");
      }
      try {
        MetricChecks.checkSame(stored.getMetrics(index), metric);
      } catch (StatusRuntimeException differs) {
        // Callers that create a namespace handle one reason, whichever part of it differs.
        throw exists(Errors.toProto(differs).getMessage());
      }
    }
    NamespaceDefinition.Builder rest =
        stored.toBuilder().clearMetrics().addAllMetrics(wanted.getMetricsList());
    if (stored.getAttributesList().containsAll(wanted.getAttributesList())) {
      rest.clearAttributes().addAllAttributes(wanted.getAttributesList());
    }
    if (wanted.getRulesCount() == 0) {
      rest.clearRules();
    }
    if (wanted.getWebhooksCount() == 0) {
      rest.clearWebhooks();
    }
    return rest.build();
  }

  /** The error for a namespace that exists with another definition. */
  static StatusRuntimeException exists(String message) {
    return Errors.of(Code.ALREADY_EXISTS, ErrorReason.ERROR_REASON_NAMESPACE_EXISTS, message);
  }

  /** Clears the server-managed fields, leaving those that users set. */
  private static NamespaceDefinition userFields(NamespaceDefinition definition) {
    return definition.toBuilder()
        .clearUid()
        .clearRevision()
        .clearReplacesUid()
        .clearFormerUids()
        .clearRestoredFrom()
        .clearDeletedMetrics()
        .clearWebhooks()
        .addAllWebhooks(WebhookVersions.userFields(definition.getWebhooksList()))
        .build();
  }

  /** Deletes a namespace. The range owners then drop its counts. */
  public void delete(String name) {
    NameChecks.check("name", name);
    if (name.equals(Namespaces.DEFAULT)) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_NAMESPACE_PROTECTED,
          "namespace " + name + " is built in and cannot be deleted");
    }
    boolean deleted;
    do {
      deleted = succeeds(store.delete(read(name)));
    } while (!deleted);
  }

  /** Adds a metric unless it already exists. */
  public NamespaceDefinition addMetric(String name, MetricDefinition metric) {
    String namespace = checkedOrDefault(name);
    NameChecks.check("metric.name", metric.getName());
    MetricChecks.checkStrategy(metric);
    return change(
        namespace,
        stored -> {
          int index = metricIndex(stored, metric.getName());
          if (index >= 0) {
            MetricChecks.checkSame(stored.getMetrics(index), metric);
            return stored;
          }
          NamespaceDefinition changed = stored.toBuilder().addMetrics(metric).build();
          MetricChecks.check(changed.getMetricsList());
          AttributeChecks.check(changed);
          DurationChecks.checkKeyTtl(changed);
          LimitChecks.checkMetricLimit(changed);
          return changed;
        });
  }

  /** Changes a metric's strategy; does nothing if it already has that strategy. */
  public NamespaceDefinition swapMetric(SwapMetricRequest request) {
    String namespace = checkedOrDefault(request.getNamespace());
    MetricDefinition metric = request.getMetric();
    NameChecks.check("metric.name", metric.getName());
    MetricChecks.checkStrategy(metric);
    if (metric.getStrategyCase() == MetricDefinition.StrategyCase.STRATEGY_NOT_SET) {
      // No default here: a swap that omitted its strategy by mistake would drop counts.
      throw MetricChecks.badStrategy("strategy: none (expected: the strategy to swap to)");
    }
    return change(
        namespace,
        stored -> {
          int index = DefinitionEdits.indexOf(stored, metric.getName());
          MetricDefinition current = stored.getMetrics(index);
          MetricDefinition wanted =
              request.getResetParameters()
                  ? metric
                  : MetricSwaps.withStoredParameters(current, metric);
          if (Strategy.of(current).equals(Strategy.of(wanted))) {
            return stored;
          }
          MetricChecks.checkSwap(current, wanted);
          // With heavy hitters, when_full tells a later swap that exact buckets remain.
          boolean keepsWhenFull =
              Strategy.of(current).name().equals(Strategy.of(wanted).name())
                  && (current.hasHeavyHitters() || !request.getResetParameters());
          MetricDefinition swapped =
              AmountChecks.carryOver(current, wanted).toBuilder()
                  .setSampled(current.getSampled())
                  .setWhenFullValue(keepsWhenFull ? current.getWhenFullValue() : 0)
                  .clearLabels()
                  .addAllLabels(current.getLabelsList())
                  .build();
          NamespaceDefinition changed = stored.toBuilder().setMetrics(index, swapped).build();
          MetricChecks.check(changed.getMetricsList());
          LabelChecks.checkSwap(current, swapped);
          RuleChecks.check(changed);
          if (!request.getDiscardCounts()) {
            MetricSwaps.checkLossless(current, swapped);
          }
          return changed;
        });
  }

  /**
   * Applies one of the {@link DefinitionEdits}.
   *
   * @param dryRun whether to return the result without storing it
   */
  public NamespaceDefinition edit(
      String name, boolean dryRun, UnaryOperator<NamespaceDefinition> edit) {
    String namespace = checkedOrDefault(name);
    return dryRun ? edit.apply(read(namespace).value()) : change(namespace, edit);
  }

  /**
   * Sets or removes limits. A limit below the current usage is accepted.
   *
   * @param limits the limits to set
   * @param removed the names of the limits to remove
   */
  public NamespaceDefinition setLimits(String name, NamespaceLimits limits, List<String> removed) {
    String namespace = checkedOrDefault(name);
    LimitChecks.check(limits);
    List<NamespaceLimit> toRemove = removed.stream().map(LimitChecks::named).toList();
    return change(
        namespace,
        stored -> {
          NamespaceLimits.Builder changed = stored.getLimits().toBuilder().mergeFrom(limits);
          toRemove.forEach(limit -> limit.remove(changed));
          NamespaceDefinition.Builder next = stored.toBuilder().clearLimits();
          if (!changed.build().equals(NamespaceLimits.getDefaultInstance())) {
            next.setLimits(changed);
          }
          return next.build();
        });
  }

  /**
   * Adds a threshold rule, or replaces the rule with the same name. A rule that differs only in
   * spelling out its defaults is no change, because a change ends the rule's incidents.
   */
  public NamespaceDefinition setRule(String name, ThresholdRule rule) {
    return changeRules(
        name,
        stored -> {
          int index = indexOf(stored.getRulesList(), rule.getName());
          if (index < 0) {
            return stored.addRules(rule);
          }
          ThresholdRule current = stored.getRules(index);
          if (current.equals(rule) || !withDefaults(current).equals(withDefaults(rule))) {
            return stored.setRules(index, rule);
          }
          // It may spell out a setting that its kind of rule does not have.
          RuleChecks.check(stored.clone().setRules(index, rule).build());
          return stored;
        });
  }

  private static ThresholdRule withDefaults(ThresholdRule rule) {
    return rule.toBuilder()
        .setRecovery(Rules.reportsRecovery(rule))
        .setRearmBelow(Rules.rearmBelow(rule))
        .setWeeks(rule.hasWeeks() ? rule.getWeeks() : UsualHistory.DEFAULT_WEEKS)
        .build();
  }

  public NamespaceDefinition deleteRule(String name, String rule) {
    NameChecks.check("name", rule);
    return changeRules(
        name,
        stored -> {
          int index = indexOf(stored.getRulesList(), rule);
          if (index < 0) {
            throw RuleChecks.notFound(rule);
          }
          return stored.removeRules(index);
        });
  }

  private static int indexOf(List<ThresholdRule> rules, String name) {
    return rules.stream().map(ThresholdRule::getName).toList().indexOf(name);
  }

  private NamespaceDefinition changeRules(
      String name, UnaryOperator<NamespaceDefinition.Builder> change) {
    String namespace = checkedOrDefault(name);
    return change(
        namespace,
        stored -> {
          NamespaceDefinition changed = change.apply(stored.toBuilder()).build();
          if (!changed.equals(stored)) {
            RuleChecks.check(changed);
          }
          return changed;
        });
  }

  /**
   * Applies a change and stores the result with the next revision, unless nothing has changed.
   *
   * @param change may throw an error for the client; is called again after a conflict
   */
  NamespaceDefinition change(String name, UnaryOperator<NamespaceDefinition> change) {
    while (true) {
      Versioned<NamespaceDefinition> stored = read(name);
      NamespaceDefinition changed = change.apply(stored.value());
      if (changed.equals(stored.value())) {
        return stored.value();
      }
      if (changed.getSerializedSize() > stored.value().getSerializedSize()) {
        checkSize(changed);
      }
      NamespaceDefinition next =
          changed.toBuilder().setRevision(stored.value().getRevision() + 1).build();
      if (succeeds(store.compareAndSet(stored.version(), next))) {
        return next;
      }
    }
  }

  private static String checkedOrDefault(String name) {
    String namespace = name.isEmpty() ? Namespaces.DEFAULT : name;
    NameChecks.check("namespace", namespace);
    return namespace;
  }

  /** The index of a metric in its namespace; negative if there is none. */
  static int metricIndex(NamespaceDefinition namespace, String metric) {
    return Iterables.indexOf(namespace.getMetricsList(), each -> each.getName().equals(metric));
  }
}
