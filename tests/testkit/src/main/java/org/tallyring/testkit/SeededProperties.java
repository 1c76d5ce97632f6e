package org.tallyring.testkit;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** Gives every jqwik property the {@link Seed}. jqwik loads it as a service. */
public final class SeededProperties implements AroundPropertyHook {

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    // Properties that share a generator would otherwise all get the same samples.
    long seed = Seed.get() + context.targetMethod().getName().hashCode();
    context.attributes().setSeed(Long.toString(seed));
    return property.execute();
  }
}
