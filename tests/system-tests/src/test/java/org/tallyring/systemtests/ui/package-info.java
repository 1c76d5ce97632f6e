/**
 * Tests of the web UI and the demo in a browser. They need {@code chromium} on the PATH. All
 * classes share one browser, and those that neither stop nor secure their server share one cluster.
 */
@NullMarked
package org.tallyring.systemtests.ui;

import org.jspecify.annotations.NullMarked;
