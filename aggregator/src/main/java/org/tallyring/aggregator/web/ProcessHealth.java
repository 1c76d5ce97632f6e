package org.tallyring.aggregator.web;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * What the process adds to the aggregator's probes.
 *
 * @param warning appears in {@code /healthz}
 * @param degraded whether the warning turns {@code serving} into {@code degraded}
 * @param ready must hold for {@code /readyz}
 * @param outage a cause that fails {@code /healthz} and {@code /readyz}
 * @param stopping fails both too
 */
public record ProcessHealth(
    Supplier<Optional<String>> warning,
    BooleanSupplier degraded,
    BooleanSupplier ready,
    Supplier<Optional<String>> outage,
    BooleanSupplier stopping) {}
