<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.tallyring</groupId>
    <artifactId>tallyring-parent</artifactId>
    <version>0.11.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>tallyring-shard-core</artifactId>
  <name>Tallyring: shard core</name>
  <description>What the simulation runs of a shard: admission, ownership, failure detection and the controller. It never blocks, and gets its threads, clocks and stores from outside.</description>

  <properties>
    <test.tries>${test.model.tries}</test.tries>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-topology</artifactId>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-transport</artifactId>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-query</artifactId>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>com.dynatrace.hash4j</groupId>
      <artifactId>hash4j</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>

    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-engine</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- The contract tests of coordination and journals, for their other implementations. -->
            <id>fixtures</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- Maven resolves the jar even if maven.test.skip is set. -->
              <skip>false</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
