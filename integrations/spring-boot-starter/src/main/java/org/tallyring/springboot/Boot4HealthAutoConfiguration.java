package org.tallyring.springboot;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.annotation.Bean;
import org.tallyring.client.ClusterHealth;
import org.tallyring.client.TallyringClient;

/** Registers a health indicator for the cluster in Spring Boot 4. */
@AutoConfiguration(after = TallyringAutoConfiguration.class)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnSingleCandidate(TallyringClient.class)
@ConditionalOnEnabledHealthIndicator("tallyring")
public final class Boot4HealthAutoConfiguration {

  /** The indicator; Spring Boot names it {@code tallyring}. */
  @Bean
  @ConditionalOnMissingBean(name = "tallyringHealthIndicator")
  HealthIndicator tallyringHealthIndicator(TallyringClient client) {
    return new AbstractHealthIndicator() {
      @Override
      protected void doHealthCheck(Health.Builder builder) {
        ClusterHealth health = client.health();
        builder
            .status(HealthDetails.isUp(health) ? Status.UP : Status.DOWN)
            .withDetails(HealthDetails.of(health));
      }
    };
  }
}
