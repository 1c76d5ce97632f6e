package org.tallyring.node;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Path;

/** Creates the meter registry that all servers of a process share. */
public final class ProcessMetrics {

  private ProcessMetrics() {}

  /** Returns a {@link #registry()} that also reports the size and free space of the data disk. */
  public static PrometheusMeterRegistry registry(Path data) {
    PrometheusMeterRegistry registry = registry();
    Gauge.builder("tallyring.disk.free", data, directory -> directory.toFile().getUsableSpace())
        .strongReference(true)
        .baseUnit("bytes")
        .description("Free space on the disk of the data directory")
        .register(registry);
    Gauge.builder("tallyring.disk.total", data, directory -> directory.toFile().getTotalSpace())
        .strongReference(true)
        .baseUnit("bytes")
        .description("Total size of the disk of the data directory")
        .register(registry);
    return registry;
  }

  /** Returns a new registry with CPU and JVM memory metrics. */
  public static PrometheusMeterRegistry registry() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new ProcessorMetrics().bindTo(registry);
    new JvmMemoryMetrics().bindTo(registry);
    return registry;
  }
}
