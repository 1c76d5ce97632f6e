package org.tallyring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a JUnit test class a Tallyring cluster. Its tests, constructor and {@code @Before…} and
 * {@code @After…} methods can have parameters of these types:
 *
 * <ul>
 *   <li>{@link org.tallyring.client.TallyringClient}, which is closed after the test;
 *   <li>{@link TallyringServer}, for a tested program that makes its own client;
 *   <li>{@link TallyringCluster}, to stop the cluster and start it again, if the class does not
 *       share it.
 * </ul>
 *
 * <p>Each test has a namespace of its own and sees no counts of others. If {@code @BeforeAll} or a
 * constructor that all tests share asks for a parameter, all tests of the class have the namespace
 * that it was given: what was recorded once is there for all of them.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(TallyringExtension.class)
public @interface Tallyring {

  /** The metrics that the tests' namespaces have. */
  String[] metrics() default "clicks";

  /**
   * Whether the class shares its cluster with all others of the JVM. That is what most want: a
   * namespace keeps tests as well apart, and takes less to make. It runs until the JVM ends. A
   * class that asks about the cluster as a whole, or harms it, says {@code false} and has one of
   * its own, which ends with the class.
   */
  boolean shared() default true;
}
