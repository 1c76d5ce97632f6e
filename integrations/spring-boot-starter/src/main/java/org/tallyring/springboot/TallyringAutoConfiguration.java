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
 * The client of an application that has not defined one itself.
 *
 * <p>Spring closes it after all beans that use it, and web servers have finished their requests by
 * then, so what they recorded last is flushed. Without a cluster that takes as long as {@code
 * tallyring.deadline}.
 */
@AutoConfiguration
@EnableConfigurationProperties(TallyringProperties.class)
public final class TallyringAutoConfiguration {

  /**
   * The client.
   *
   * @param onFailure told of each increment recorded without a future that failed, if the
   *     application has such a bean
   */
  @Bean
  @ConditionalOnMissingBean
  TallyringClient tallyringClient(
      TallyringProperties properties, ObjectProvider<Consumer<RecordFailure>> onFailure) {
    return properties.toClient(onFailure.getIfUnique());
  }
}
