package org.tallyring.shardserver.engine.event;

import java.util.List;

/**
 * The namespaces with new threshold events, retained or not.
 *
 * @param number the number of the range's last event
 */
public record AlertedNamespaces(List<String> names, long number) {}
