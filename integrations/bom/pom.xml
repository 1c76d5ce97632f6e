<?xml version="1.0" encoding="UTF-8"?>
<!--
  The versions of the published libraries, for import into a user's dependencyManagement. Without the parent, whose
  own dependencyManagement would come along and decide about Netty, Guava and a hundred others in their projects.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>org.tallyring</groupId>
  <artifactId>tallyring-bom</artifactId>
  <version>0.11.0</version>
  <packaging>pom</packaging>

  <name>Tallyring: BOM</name>
  <description>The versions of the published Tallyring libraries.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-client-shaded</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-topology</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-transport</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-kafka</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-test</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <!-- There is nothing to format here, but `mvn spotless:apply` wants to find it in each module. -->
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
      </plugin>
    </plugins>
  </build>
</project>
