package org.tallyring.springboot;

import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringMetrics;

/** Registers the Micrometer meters of the application's clients. */
@AutoConfiguration(after = TallyringAutoConfiguration.class)
@ConditionalOnClass(MeterBinder.class)
public final class TallyringMetricsAutoConfiguration {

  /** Binds every client; an application has one per namespace. */
  @Bean
  @ConditionalOnMissingBean(TallyringMetrics.class)
  MeterBinder tallyringMetrics(ObjectProvider<TallyringClient> clients) {
    return registry -> clients.forEach(client -> new TallyringMetrics(client).bindTo(registry));
  }
}
