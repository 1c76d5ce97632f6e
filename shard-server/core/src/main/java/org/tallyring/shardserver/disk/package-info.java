/** The reserve on the disks of bookies, and the shortage that stops increments. */
@NullMarked
package org.tallyring.shardserver.disk;

import org.jspecify.annotations.NullMarked;
