/** TCP proxies that inject network faults. */
@NullMarked
package org.tallyring.systemtests.proxy;

import org.jspecify.annotations.NullMarked;
