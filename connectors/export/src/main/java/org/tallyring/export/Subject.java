package org.tallyring.export;

/**
 * What the windows at a target are of. Where any of it is another one, they are written anew.
 *
 * @param namespace the namespace's name
 * @param namespaceUid which namespace of that name: a deleted one leaves its name to others
 * @param rows which rows were written and how, as the options said it
 */
record Subject(String namespace, long namespaceUid, String rows) {}
