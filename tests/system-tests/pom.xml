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

  <artifactId>tallyring-system-tests</artifactId>
  <name>Tallyring: system tests</name>
  <description>Many processes and real faults, against the program as it is shipped.</description>

  <properties>
    <!-- Not published. -->
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>

    <!-- The public data sets; optional, since the tests also generate data. -->
    <tally.data>${project.basedir}/../../../shared/data</tally.data>
  </properties>

  <dependencies>
    <!-- The program under test. The archive is listed only so that it is built first. -->
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-cli</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-archive</artifactId>
      <type>pom</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-client</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Not on the class path: they are here so that they are built before a project elsewhere depends on them. -->
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-spring-boot-starter</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-test</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.debezium</groupId>
      <artifactId>debezium-embedded</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.debezium</groupId>
      <artifactId>debezium-connector-postgres</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.duckdb</groupId>
      <artifactId>duckdb_jdbc</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.microsoft.playwright</groupId>
      <artifactId>playwright</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.deque.html.axe-core</groupId>
      <artifactId>playwright</artifactId>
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
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <skipIfEmpty>true</skipIfEmpty>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- The same order on every file system, because classes share a cluster. -->
          <runOrder>alphabetical</runOrder>
          <systemPropertyVariables>
            <tally.root>${project.basedir}/../..</tally.root>
            <tally.jar>${project.basedir}/../../cli/target/tallyring/tally.jar</tally.jar>
            <tally.archive>${project.basedir}/../../deploy/archive/target/tallyring-${project.version}.tar.gz</tally.archive>
            <tally.data>${tally.data}</tally.data>
            <tally.version>${project.version}</tally.version>
            <tally.maven>${maven.home}</tally.maven>
            <tally.maven.repository>${settings.localRepository}</tally.maven.repository>
            <!-- So that a project elsewhere is built with plug-ins that are here already. -->
            <tally.maven.plugins>-Dresources.version=${maven-resources-plugin.version} -Dcompiler.version=${maven-compiler-plugin.version} -Dsurefire.version=${maven-surefire.version} -Djar.version=${maven-jar-plugin.version} -Ddependency.version=${maven-dependency-plugin.version} -Dshade.version=${maven-shade-plugin.version} -Dassembly.version=${maven-assembly-plugin.version}</tally.maven.plugins>
            <tally.work>${project.build.directory}/system-tests/${tally.tier}</tally.work>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
