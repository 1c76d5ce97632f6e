package org.tallyring.test;

/**
 * The address of a test's cluster, for code under test that creates its own client.
 *
 * @param address the gRPC and REST address as {@code host:port}, for the client builder's {@code
 *     servers}
 * @param namespace the test's namespace
 */
public record TallyringServer(String address, String namespace) {}
