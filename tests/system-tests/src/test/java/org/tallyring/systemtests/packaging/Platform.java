package org.tallyring.systemtests.packaging;

import java.util.EnumSet;
import java.util.Set;
import org.tallyring.testkit.Tier;

/** The BOMs that decide the versions of an application's libraries. */
enum Platform {
  NO_BOM(""),
  SPRING_BOOT_3_5("org.springframework.boot:spring-boot-dependencies:3.5.16"),
  SPRING_BOOT_4_1("org.springframework.boot:spring-boot-dependencies:4.1.1"),
  SPRING_BOOT_4_2("org.springframework.boot:spring-boot-dependencies:4.2.0"),
  GOOGLE_CLOUD("com.google.cloud:libraries-bom:26.97.0"),
  GOOGLE_CLOUD_A_YEAR_OLD("com.google.cloud:libraries-bom:26.73.0"),
  NEWEST_PROTOBUF("com.google.protobuf:protobuf-bom:4.37.1"),
  MINIMUM_VERSIONS("io.grpc:grpc-bom:1.70.0 com.google.protobuf:protobuf-bom:3.25.5"),
  TOO_OLD_GRPC("io.grpc:grpc-bom:1.60.0"),
  TOO_OLD_PROTOBUF("com.google.protobuf:protobuf-bom:3.21.12");

  /** Coordinates, separated by spaces. */
  final String boms;

  Platform(String boms) {
    this.boms = boms;
  }

  /** Only a soak tries the versions between the minimum and the newest of each BOM. */
  static Set<Platform> tested() {
    return Tier.isSoak()
        ? EnumSet.allOf(Platform.class)
        : EnumSet.complementOf(EnumSet.of(SPRING_BOOT_4_1, GOOGLE_CLOUD_A_YEAR_OLD));
  }
}
