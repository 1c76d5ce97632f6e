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

  <artifactId>tallyring-test</artifactId>
  <name>Tallyring: for tests</name>
  <description>A JUnit extension that gives tests a whole cluster inside their JVM.</description>

  <dependencies>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-client</artifactId>
    </dependency>
    <!-- With its engine, so that a project needs nothing else. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
    </dependency>
    <!-- Provided, to keep it off the user's class path: the jar embeds it with its dependencies. -->
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-server-assembly</artifactId>
      <scope>provided</scope>
      <!-- The cluster runs in memory. -->
      <exclusions>
        <exclusion>
          <groupId>org.tallyring</groupId>
          <artifactId>tallyring-bookkeeper</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.apache.curator</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.apache.zookeeper</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.dropwizard.metrics</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.xerial.snappy</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <!-- It uses no TLS. -->
        <exclusion>
          <groupId>org.bouncycastle</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>provided</scope>
    </dependency>

    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>cluster</id>
            <phase>${packages.phase}</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>src/assembly/cluster.xml</descriptor>
              </descriptors>
              <outputDirectory>${project.build.outputDirectory}/org/tallyring/test</outputDirectory>
              <finalName>cluster</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <archive>
                <addMavenDescriptor>false</addMavenDescriptor>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <!-- The jar in it is compressed already. -->
            <recompressAddedZips>false</recompressAddedZips>
            <manifestEntries>
              <Automatic-Module-Name>tallyring.test</Automatic-Module-Name>
            </manifestEntries>
          </archive>
          <excludes>
            <!-- They are in that jar. -->
            <exclude>org/tallyring/test/cluster/**</exclude>
          </excludes>
        </configuration>
        <executions>
          <!-- The default execution would run before the assembly. -->
          <execution>
            <id>default-jar</id>
            <phase>none</phase>
          </execution>
          <execution>
            <id>jar</id>
            <phase>${packages.phase}</phase>
            <goals>
              <goal>jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The default execution would run first in its phase, before the jar is complete. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-install-plugin</artifactId>
        <executions>
          <execution>
            <id>default-install</id>
            <phase>none</phase>
          </execution>
          <execution>
            <id>install</id>
            <goals>
              <goal>install</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
