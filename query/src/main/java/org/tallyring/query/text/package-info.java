/** Queries as parameters and results as documents and tables, for REST and the CLI. */
@NullMarked
package org.tallyring.query.text;

import org.jspecify.annotations.NullMarked;
