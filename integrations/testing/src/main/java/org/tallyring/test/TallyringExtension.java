package org.tallyring.test;

import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.tallyring.client.TallyringClient;

/**
 * Implements {@link Tallyring}. JUnit closes the resources in its store when the test or class
 * ends.
 */
final class TallyringExtension implements BeforeAllCallback, ParameterResolver {

  private static final Namespace STORE_NAMESPACE = Namespace.create(TallyringExtension.class);

  /**
   * Starts the cluster early, so that its startup does not count against the first test's timeout.
   */
  @Override
  public void beforeAll(ExtensionContext context) {
    cluster(context);
  }

  @Override
  public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
    return ExtensionContextScope.TEST_METHOD;
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == TallyringClient.class
        || type == TallyringServer.class
        || type == TallyringCluster.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    if (type == TallyringCluster.class) {
      if (settings(context).shared()) {
        throw new ParameterResolutionException(
            "a TallyringCluster parameter requires @Tallyring(shared = false)");
      }
      return cluster(context);
    }
    TestNamespace namespace =
        stored(
            context,
            TestNamespace.class,
            () -> TestNamespace.create(cluster(context), settings(context)));
    return type == TallyringClient.class ? namespace.client() : namespace.server();
  }

  private static TestCluster cluster(ExtensionContext context) {
    if (settings(context).shared()) {
      return SharedCluster.get();
    }
    return stored(context, TestCluster.class, TestCluster::start);
  }

  @SuppressWarnings("deprecation") // JUnit 5 lacks the replacement.
  private static <T> T stored(ExtensionContext context, Class<T> type, Supplier<T> factory) {
    Store store = context.getStore(STORE_NAMESPACE);
    return Objects.requireNonNull(store.getOrComputeIfAbsent(type, _ -> factory.get(), type));
  }

  private static Tallyring settings(ExtensionContext context) {
    // A nested class uses the annotation of its enclosing class.
    for (Class<?> type = context.getRequiredTestClass();
        type != null;
        type = type.getEnclosingClass()) {
      Optional<Tallyring> settings = AnnotationSupport.findAnnotation(type, Tallyring.class);
      if (settings.isPresent()) {
        return settings.get();
      }
    }
    throw new IllegalStateException(
        context.getRequiredTestClass().getName() + " is not annotated with @Tallyring");
  }
}
