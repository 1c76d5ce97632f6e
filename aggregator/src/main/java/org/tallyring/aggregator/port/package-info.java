/**
 * The public port: its sockets and event loops, and the codecs of gRPC and REST. No other package
 * knows the HTTP server. Start at {@link org.tallyring.aggregator.port.PublicPort}.
 */
@NullMarked
package org.tallyring.aggregator.port;

import org.jspecify.annotations.NullMarked;
