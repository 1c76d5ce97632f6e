/** The gRPC channels of clients and servers, and the detection of their failures. */
@NullMarked
package org.tallyring.transport.channel;

import org.jspecify.annotations.NullMarked;
