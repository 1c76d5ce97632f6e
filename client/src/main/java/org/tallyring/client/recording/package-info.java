/**
 * Exactly-once writes: batches increments per range, numbers the batches, sends them in order and
 * retries until the outcome is known. Start at {@link org.tallyring.client.recording.Recorder}.
 */
@NullMarked
package org.tallyring.client.recording;

import org.jspecify.annotations.NullMarked;
