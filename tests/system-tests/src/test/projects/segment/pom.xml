<?xml version="1.0" encoding="UTF-8"?>
<!-- Resolves Segment's Java SDK, whose libraries stay off the class path of the tests. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>example</groupId>
  <artifactId>segment</artifactId>
  <version>1</version>

  <dependencies>
    <dependency>
      <groupId>com.segment.analytics.java</groupId>
      <artifactId>analytics</artifactId>
      <version>3.5.4</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>${dependency.version}</version>
      </plugin>
    </plugins>
  </build>
</project>
