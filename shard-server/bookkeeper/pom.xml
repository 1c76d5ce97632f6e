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

  <artifactId>tallyring-bookkeeper</artifactId>
  <name>Tallyring: BookKeeper</name>
  <description>The shard server's journal on BookKeeper, and the bookie that stores it.</description>

  <properties>
    <test.tries>${test.model.tries}</test.tries>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-transport</artifactId>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-shard-server</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.bookkeeper</groupId>
      <artifactId>bookkeeper-server</artifactId>
    </dependency>

    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-shard-server</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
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
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-shard-core</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.curator</groupId>
      <artifactId>curator-test</artifactId>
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
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
