package org.tallyring.systemtests.packaging;

/** The published artifacts through which a service can count. */
enum Artifact {
  CLIENT("tallyring-client"),
  SHADED("tallyring-client-shaded"),
  STUBS("tallyring-proto");

  final String id;

  Artifact(String id) {
    this.id = id;
  }
}
