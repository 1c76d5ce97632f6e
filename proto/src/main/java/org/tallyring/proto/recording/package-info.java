/** The record stream with raw message bytes, for code that encodes and decodes batches itself. */
@NullMarked
package org.tallyring.proto.recording;

import org.jspecify.annotations.NullMarked;
