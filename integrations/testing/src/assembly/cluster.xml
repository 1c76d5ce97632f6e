<?xml version="1.0" encoding="UTF-8"?>
<!-- One jar, because searching a hundred jars for a class takes longer than loading it. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>cluster</id>
  <formats>
    <format>jar</format>
  </formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <containerDescriptorHandlers>
    <containerDescriptorHandler>
      <handlerName>metaInf-services</handlerName>
    </containerDescriptorHandler>
  </containerDescriptorHandlers>
  <fileSets>
    <fileSet>
      <directory>target/classes</directory>
      <outputDirectory>/</outputDirectory>
      <includes>
        <include>org/tallyring/test/cluster/*.class</include>
      </includes>
    </fileSet>
    <fileSet>
      <directory>src/assembly/services</directory>
      <outputDirectory>META-INF/services</outputDirectory>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>/</outputDirectory>
      <!-- The only scope that includes provided dependencies and theirs. -->
      <scope>test</scope>
      <useProjectArtifact>false</useProjectArtifact>
      <unpack>true</unpack>
      <unpackOptions>
        <excludes>
          <exclude>META-INF/*.SF</exclude>
          <exclude>META-INF/*.DSA</exclude>
          <exclude>META-INF/*.RSA</exclude>
          <exclude>META-INF/maven/**</exclude>
          <exclude>META-INF/versions/**</exclude>
          <exclude>module-info.class</exclude>
          <!-- Native TLS libraries for all platforms. -->
          <exclude>META-INF/native/*tcnative*</exclude>
        </excludes>
      </unpackOptions>
      <excludes>
        <!-- Test dependencies. -->
        <exclude>org.tallyring:tallyring-testkit</exclude>
        <exclude>org.junit.*</exclude>
        <exclude>org.opentest4j</exclude>
        <exclude>org.apiguardian</exclude>
        <exclude>org.assertj</exclude>
        <exclude>org.awaitility</exclude>
        <exclude>org.hamcrest</exclude>
      </excludes>
    </dependencySet>
  </dependencySets>
</assembly>
