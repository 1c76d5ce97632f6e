/** What all REST routes share: parameters, JSON bodies, credentials, origins and errors. */
@NullMarked
package org.tallyring.aggregator.web.http;

import org.jspecify.annotations.NullMarked;
