package org.tallyring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starts a Tallyring cluster for a JUnit test class. Test methods, constructors and
 * {@code @Before…} and {@code @After…} methods can declare parameters of these types:
 *
 * <ul>
 *   <li>{@link org.tallyring.client.TallyringClient}, which is closed after the test;
 *   <li>{@link TallyringServer}, for code under test that creates its own client;
 *   <li>{@link TallyringCluster}, to stop and restart the cluster; it requires {@code shared =
 *       false}.
 * </ul>
 *
 * <p>Each test gets its own namespace. If a {@code @BeforeAll} method or a per-class constructor
 * declares such a parameter, all tests of the class share that namespace and its counts.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(TallyringExtension.class)
public @interface Tallyring {

  /** The metrics to create in each test's namespace. */
  String[] metrics() default "clicks";

  /** The attributes to declare in each test's namespace. */
  String[] attributes() default {};

  /**
   * Whether the class shares one cluster with the other test classes in the JVM. The shared cluster
   * runs until the JVM exits; namespaces isolate the tests and are faster to create. Set it to
   * {@code false} if the class inspects or stops the whole cluster. It then gets its own cluster,
   * which stops after the class.
   */
  boolean shared() default true;
}
