/** Runs the manual's commands on a real container engine, Kubernetes cluster and systemd. */
@NullMarked
package org.tallyring.systemtests.containers;

import org.jspecify.annotations.NullMarked;
