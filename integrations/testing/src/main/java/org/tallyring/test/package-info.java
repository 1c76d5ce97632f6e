/**
 * A JUnit extension that runs a whole cluster in the test JVM, on free loopback ports.
 *
 * <pre>{@code
 * @Tallyring
 * class ShopTest {
 *   @Test
 *   void countsClicks(TallyringClient client) {
 *     client.record("clicks", "oak-desk");
 *     client.flush();
 *     assertEquals(1, client.count("clicks", "oak-desk"));
 *   }
 * }
 * }</pre>
 *
 * <p>The cluster loads its libraries in its own class loader. Only the client is on the test class
 * path, so the dependency versions of the tested program are unaffected.
 */
@NullMarked
package org.tallyring.test;

import org.jspecify.annotations.NullMarked;
