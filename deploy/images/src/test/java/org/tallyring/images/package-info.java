/**
 * Tests the container deployments without a container engine. The tests parse the image, the
 * compose file and the Helm chart, and run the containers as plain processes.
 */
@NullMarked
package org.tallyring.images;

import org.jspecify.annotations.NullMarked;
