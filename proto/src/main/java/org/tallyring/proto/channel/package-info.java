/** The gRPC channels of clients and servers, and the detection of their failures. */
@NullMarked
package org.tallyring.proto.channel;

import org.jspecify.annotations.NullMarked;
