package org.tallyring.springboot;

import java.util.function.Consumer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.TallyringClient;

/**
 * Registers a {@link TallyringClient} bean, unless the application defines one.
 *
 * <p>Spring closes the client after the web server has stopped and after all beans that use it, so
 * their last increments are flushed. If the cluster is unreachable, increments from before the JVM
 * began to exit fail after {@code tallyring.exit-timeout}, and later ones after {@code
 * tallyring.deadline}.
 */
@AutoConfiguration
@EnableConfigurationProperties(TallyringProperties.class)
public final class TallyringAutoConfiguration {

  /**
   * Creates the client.
   *
   * @param onFailure the application's listener for failed fire-and-forget increments, if it has
   *     such a bean
   */
  @Bean
  @ConditionalOnMissingBean
  TallyringClient tallyringClient(
      TallyringProperties properties, ObjectProvider<Consumer<RecordFailure>> onFailure) {
    return properties.toClient(onFailure.getIfUnique());
  }
}
