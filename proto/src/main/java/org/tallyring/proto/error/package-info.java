/** The error model: the reasons and details that servers send and clients branch on. */
@NullMarked
package org.tallyring.proto.error;

import org.jspecify.annotations.NullMarked;
