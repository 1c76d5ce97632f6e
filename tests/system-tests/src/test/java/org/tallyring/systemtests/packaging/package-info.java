/** Tests the published Java libraries inside users' Maven projects. */
@NullMarked
package org.tallyring.systemtests.packaging;

import org.jspecify.annotations.NullMarked;
