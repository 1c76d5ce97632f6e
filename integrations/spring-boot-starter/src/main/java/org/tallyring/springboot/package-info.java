/**
 * Spring Boot auto-configuration of a {@link org.tallyring.client.TallyringClient}, with a health
 * indicator and metrics. Start at {@link org.tallyring.springboot.TallyringAutoConfiguration}.
 */
@NullMarked
package org.tallyring.springboot;

import org.jspecify.annotations.NullMarked;
