/** Measures rankings by the attributes of a marketplace's products, and PostgreSQL beside them. */
@NullMarked
package org.tallyring.benchmarks.catalog;

import org.jspecify.annotations.NullMarked;
