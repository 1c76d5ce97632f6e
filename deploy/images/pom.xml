<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.tallyring</groupId>
    <artifactId>tallyring-parent</artifactId>
    <version>0.8.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>tallyring-images</artifactId>
  <name>Tallyring: images</name>
  <description>The container image, and tests of the compose file and the Helm chart.</description>

  <properties>
    <!-- No jar is published. -->
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>

    <!--
      The base image. Tests use none, because they check only the added layers and have no network. The profile
      "images" has the one for users.
    -->
    <image.base>scratch</image.base>
    <!-- Only the profiles that use the image build it. -->
    <image.phase>none</image.phase>
    <image.program>/usr/share/tallyring</image.program>
    <image.archive>${project.basedir}/../archive/target/tallyring-${project.version}/tallyring-${project.version}</image.archive>
  </properties>

  <dependencies>
    <!-- Not called: it is here so that the program is packed before it is put into an image. -->
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-archive</artifactId>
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
      <groupId>com.marcnuri.helm-java</groupId>
      <artifactId>helm-java</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-apps</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-batch</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-policy</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-rbac</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.tallyring</groupId>
      <artifactId>tallyring-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <!-- Copies nothing, but creates the classes directory, which Jib requires. -->
      <resource>
        <directory>src/image</directory>
        <excludes>
          <exclude>**</exclude>
        </excludes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <skipIfEmpty>true</skipIfEmpty>
        </configuration>
      </plugin>
      <plugin>
        <groupId>com.google.cloud.tools</groupId>
        <artifactId>jib-maven-plugin</artifactId>
        <configuration>
          <from>
            <image>${image.base}</image>
          </from>
          <to>
            <image>tallyring</image>
            <tags>
              <tag>${project.version}</tag>
            </tags>
          </to>
          <extraDirectories>
            <paths>
              <!-- Files that rarely change come first, so that a new version adds a small layer. -->
              <path>
                <from>${image.archive}</from>
                <into>${image.program}</into>
                <includes>lib/**</includes>
              </path>
              <path>
                <from>${image.archive}</from>
                <into>${image.program}</into>
                <excludes>lib/**</excludes>
              </path>
              <path>
                <from>src/image</from>
                <into>/</into>
                <excludes>**/.gitkeep</excludes>
              </path>
            </paths>
            <permissions>
              <permission>
                <file>${image.program}/bin/tally</file>
                <mode>755</mode>
              </permission>
              <!-- A new volume inherits the mode of its mount point, and the container may run as any user. -->
              <permission>
                <file>/var/lib/tallyring</file>
                <mode>777</mode>
              </permission>
            </permissions>
          </extraDirectories>
          <container>
            <entrypoint>
              <arg>${image.program}/bin/tally</arg>
            </entrypoint>
            <args>
              <arg>--help</arg>
            </args>
            <user>10001:10001</user>
            <workingDirectory>/var/lib/tallyring</workingDirectory>
            <volumes>
              <volume>/var/lib/tallyring</volume>
            </volumes>
            <environment>
              <TALLY_CONTAINER>true</TALLY_CONTAINER>
              <HOME>/var/lib/tallyring</HOME>
              <!-- The base image's PATH, after the directory of tally, for interactive shells. -->
              <PATH>${image.program}/bin:/opt/java/openjdk/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin</PATH>
            </environment>
            <!-- The default ports: aggregator, shard, ZooKeeper's client, quorum and election ports, bookie, metrics. -->
            <ports>
              <port>7070</port>
              <port>7071</port>
              <port>7090</port>
              <port>7190</port>
              <port>7191</port>
              <port>3181</port>
              <port>7300</port>
            </ports>
            <labels>
              <org.opencontainers.image.title>Tallyring</org.opencontainers.image.title>
              <org.opencontainers.image.description>Exactly-once counting and exact top-K over a sharded cluster.</org.opencontainers.image.description>
              <org.opencontainers.image.version>${project.version}</org.opencontainers.image.version>
              <org.opencontainers.image.licenses>Apache-2.0</org.opencontainers.image.licenses>
              <org.opencontainers.image.base.name>${image.base}</org.opencontainers.image.base.name>
            </labels>
            <creationTime>${project.build.outputTimestamp}</creationTime>
          </container>
          <outputPaths>
            <tar>${project.build.directory}/tallyring-${project.version}-image.tar</tar>
          </outputPaths>
        </configuration>
        <executions>
          <execution>
            <id>image</id>
            <phase>${image.phase}</phase>
            <goals>
              <goal>buildTar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <tally.deploy>${project.basedir}/..</tally.deploy>
            <tally.version>${project.version}</tally.version>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <tally.deploy>${project.basedir}/..</tally.deploy>
            <tally.version>${project.version}</tally.version>
            <tally.image>${project.build.directory}/tallyring-${project.version}-image.tar</tally.image>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>integrations</id>
      <activation>
        <property>
          <name>it.test</name>
        </property>
      </activation>
      <properties>
        <image.phase>pre-integration-test</image.phase>
      </properties>
    </profile>
    <profile>
      <id>soak</id>
      <properties>
        <image.phase>pre-integration-test</image.phase>
      </properties>
    </profile>
    <profile>
      <!-- The image for users. It downloads its base image, so it runs only in this profile. -->
      <id>images</id>
      <properties>
        <!-- The newest update of Java 17 when it was chosen. The digest, so that it stays the same to the last byte. -->
        <image.base>eclipse-temurin:17.0.21.1_2-jre-noble@sha256:a9fc3bded7efe95fe0c06f3f5d7e5beea947925f729b71b61e39e0b9ddd4d7e3</image.base>
        <image.phase>package</image.phase>
      </properties>
    </profile>
  </profiles>
</project>
