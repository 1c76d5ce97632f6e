package org.tallyring.test;

/**
 * Where a test's cluster answers, for a tested program that makes its own client.
 *
 * @param address {@code host:port}, for gRPC and for REST; what a client's {@code servers} takes
 * @param namespace the test's own
 */
public record TallyringServer(String address, String namespace) {}
