/** The admin routes of REST. They are cold: a handler blocks on a virtual thread. */
@NullMarked
package org.tallyring.aggregator.web.admin;

import org.jspecify.annotations.NullMarked;
