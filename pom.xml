<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>org.tallyring</groupId>
  <artifactId>tallyring-parent</artifactId>
  <version>0.11.0</version>
  <packaging>pom</packaging>

  <name>Tallyring</name>
  <description>Exactly-once counting and exact top-K over a sharded cluster.</description>

  <modules>
    <module>tests/testkit</module>
    <module>proto</module>
    <module>proto/topology</module>
    <module>rpc/transport</module>
    <module>rpc/server</module>
    <module>query</module>
    <module>shard-server/engine</module>
    <module>shard-server/core</module>
    <module>client</module>
    <module>connectors/mapping</module>
    <module>aggregator</module>
    <module>shard-server</module>
    <module>shard-server/bookkeeper</module>
    <module>cli/server-assembly</module>
    <module>integrations/bom</module>
    <module>integrations/client-shaded</module>
    <module>integrations/spring-boot-starter</module>
    <module>integrations/testing</module>
    <module>connectors/connection</module>
    <module>connectors/storage</module>
    <module>connectors/files</module>
    <module>connectors/kafka</module>
    <module>connectors/export</module>
    <module>cli/load</module>
    <module>cli</module>
    <module>deploy/archive</module>
    <module>deploy/images</module>
    <module>benchmarks</module>
    <module>tests/system-tests</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- Fixed, so that two builds of the same sources give the same bytes. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- BOMs -->
    <netty.version>4.2.22.Final</netty.version>
    <grpc.version>1.86.0</grpc.version>
    <protobuf.version>4.37.1</protobuf.version>
    <aws-sdk.version>2.61.10</aws-sdk.version>
    <vertx.version>5.2.3</vertx.version>
    <junit.version>6.1.3</junit.version>
    <slf4j.version>2.0.20</slf4j.version>
    <micrometer.version>1.18.1</micrometer.version>
    <jackson.version>2.23.1</jackson.version>

    <!--
      The oldest Protobuf that an application may have. The manual, RequiredLibraries and the tests' Platform state it too.
      Generated code needs a runtime that is at least as new as its protoc, and 3.25 is the series that both 3 and 4 support.
    -->
    <protobuf.minimum>3.25.5</protobuf.minimum>
    <common-protos.minimum>2.48.0</common-protos.minimum>
    <!-- The oldest generator whose BlockingV2 stubs declare StatusException, as the released ones do. -->
    <grpc-generator.version>1.74.0</grpc-generator.version>

    <!-- Engines and libraries -->
    <avro.version>1.12.2</avro.version>
    <!-- Not 4.18.0, in which reads can deadlock a bookie. -->
    <bookkeeper.version>4.18.2</bookkeeper.version>
    <zookeeper.version>3.10.0</zookeeper.version>
    <servlet-api.version>6.1.0</servlet-api.version>
    <curator.version>5.9.0</curator.version>
    <!-- Parses JWTs and their signing keys. -->
    <nimbus-jose-jwt.version>10.11.1</nimbus-jose-jwt.version>
    <!-- Issues certificates, which the JDK cannot. -->
    <bouncycastle.version>1.87</bouncycastle.version>
    <caffeine.version>3.3.1</caffeine.version>
    <common-protos.version>2.85.0</common-protos.version>
    <!-- Unpacks zip, bzip2, xz and zstd; the next two do the work for xz and zstd. -->
    <commons-compress.version>1.28.0</commons-compress.version>
    <xz.version>1.13</xz.version>
    <zstd-jni.version>1.6.0-3</zstd-jni.version>
    <!-- Writes and decodes Parquet files. Held at 0.5.0 until a newer one has been tried without Hadoop, see below. -->
    <carpet.version>0.5.0</carpet.version>
    <commons-csv.version>1.14.1</commons-csv.version>
    <commons-io.version>2.22.0</commons-io.version>
    <commons-lang3.version>3.22.0</commons-lang3.version>
    <commons-logging.version>1.4.0</commons-logging.version>
    <!-- The one that BookKeeper's configuration brings. -->
    <commons-text.version>1.15.0</commons-text.version>
    <datasketches.version>9.1.0</datasketches.version>
    <!-- The version that BookKeeper uses. -->
    <hppc.version>0.9.1</hppc.version>
    <error-prone-annotations.version>2.54.0</error-prone-annotations.version>
    <!-- Reads workbooks as a stream: a sheet of a million rows takes no more memory than one of ten. -->
    <fastexcel.version>0.20.2</fastexcel.version>
    <gson.version>2.15.0</gson.version>
    <guava.version>33.8.0-jre</guava.version>
    <hadoop.version>3.5.0</hadoop.version>
    <hash4j.version>0.32.0</hash4j.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <!-- Supports brokers from 2.1 on. -->
    <kafka.version>4.4.0</kafka.version>
    <!-- Reads log lines by the server's own format line. -->
    <httpdlog-parser.version>5.11.0</httpdlog-parser.version>
    <!-- Compresses the counts in history files, so its output is part of the storage format. -->
    <javafastpfor.version>0.3.14</javafastpfor.version>
    <jspecify.version>1.0.1</jspecify.version>
    <logback.version>1.6.10</logback.version>
    <metrics-core.version>4.2.40</metrics-core.version>
    <parquet.version>1.18.2</parquet.version>
    <picocli.version>4.7.7</picocli.version>
    <progressbar.version>0.10.2</progressbar.version>
    <!-- Supports servers from 9.1 on. -->
    <postgresql.version>42.7.15</postgresql.version>
    <!-- Held at 3.5.x: what is compiled against it runs with Spring Boot 4 as well. -->
    <spring-boot.version>3.5.16</spring-boot.version>
    <!-- For its health classes, which have other names in Spring Boot 3. -->
    <spring-boot-health.version>4.2.1</spring-boot-health.version>
    <snappy.version>1.1.10.13</snappy.version>
    <!--
      Held at 10.26.4 until there is a WebJar of a fixed release, such as 10.29.8. 10.28.0 loses rows of keyed lists, which
      TableWalkIT detects, and all WebJars from 10.26.6 to 10.28.0 have CVE-2026-22028.
    -->
    <preact.version>10.26.4</preact.version>
    <uplot.version>1.6.30</uplot.version>
    <!-- Recognizes crawlers by the rules of uap-core that it bundles. -->
    <uap-java.version>1.6.1</uap-java.version>
    <!-- Loads the rules of uap-java. Tests read the compose file with it, since Jackson knows no anchors. -->
    <snakeyaml.version>2.7</snakeyaml.version>

    <!-- Tests and benchmarks -->
    <archunit.version>1.5.1</archunit.version>
    <debezium.version>3.8.0.Final</debezium.version>
    <!-- Reads Parquet, CSV and JSON: files that we write are read by another program's code. -->
    <duckdb.version>2.0.0.1</duckdb.version>
    <!-- Helm's own code, for tests that render the chart. -->
    <helm-java.version>0.0.21</helm-java.version>
    <jedis.version>8.0.2</jedis.version>
    <kubernetes-model.version>8.0.0</kubernetes-model.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <!-- Held at 1.9: later releases write a notice that is unrelated to the tests into their output. -->
    <jqwik.version>1.9.3</jqwik.version>
    <axe-playwright.version>4.11.3</axe-playwright.version>
    <playwright.version>1.64.0</playwright.version>

    <!-- Checks -->
    <error-prone.version>2.54.0</error-prone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <google-java-format.version>2.0.0</google-java-format.version>

    <!-- Maven plug-ins -->
    <cyclonedx-maven-plugin.version>2.9.3</cyclonedx-maven-plugin.version>
    <exec-maven-plugin.version>3.8.0</exec-maven-plugin.version>
    <jdeb.version>1.15</jdeb.version>
    <!-- Builds images without a container engine. -->
    <jib-maven-plugin.version>3.5.4</jib-maven-plugin.version>
    <license-maven-plugin.version>2.10.0</license-maven-plugin.version>
    <maven-assembly-plugin.version>3.8.0</maven-assembly-plugin.version>
    <maven-clean-plugin.version>3.5.0</maven-clean-plugin.version>
    <maven-compiler-plugin.version>3.16.0</maven-compiler-plugin.version>
    <maven-dependency-plugin.version>3.11.0</maven-dependency-plugin.version>
    <maven-deploy-plugin.version>3.2.0</maven-deploy-plugin.version>
    <maven-enforcer-plugin.version>3.8.0</maven-enforcer-plugin.version>
    <maven-install-plugin.version>3.2.0</maven-install-plugin.version>
    <maven-jar-plugin.version>3.5.1</maven-jar-plugin.version>
    <maven-javadoc-plugin.version>3.12.0</maven-javadoc-plugin.version>
    <maven-resources-plugin.version>3.5.0</maven-resources-plugin.version>
    <maven-shade-plugin.version>3.6.2</maven-shade-plugin.version>
    <maven-source-plugin.version>3.5.0</maven-source-plugin.version>
    <!-- surefire and failsafe: one code base, one version -->
    <maven-surefire.version>3.7.0</maven-surefire.version>
    <protobuf-maven-plugin.version>5.1.12</protobuf-maven-plugin.version>
    <spotless-maven-plugin.version>3.12.0</spotless-maven-plugin.version>

    <!--
      When the archive and the jars with embedded libraries are built. A plain `mvn verify` ends before this phase, and
      the profiles that need them choose an earlier one.
    -->
    <packages.phase>install</packages.phase>

    <!-- Failsafe 3.6 ignores -DskipTests, so `mvn install -DskipTests` would run the system tests. -->
    <skipTests>false</skipTests>
    <skipITs>${skipTests}</skipITs>

    <!--
      java.io: BookKeeper's journal thread dies without it when assertions are on, as they are in tests.
      sun.nio.ch: the manifest of the launchable jar opens it too; tests run with what users run with.
      TieredStopAtLevel, UseSerialGC: most tests end before C2 compilation pays off.
      Xms, MetaspaceSize: each step of growth costs a full collection.
    -->
    <test.argLine>--add-opens=java.base/java.io=ALL-UNNAMED --add-opens=java.base/sun.nio.ch=ALL-UNNAMED -Xms1g -Xmx1g -XX:MetaspaceSize=256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MarkSweepAlwaysCompactCount=1 ${test.jvmOptions}</test.argLine>
    <!-- Options that depend on the machine. -->
    <test.jvmOptions></test.jvmOptions>

    <!--
      A test that hangs fails with a thread dump. Each test runs in its own thread, because a thread that waits for a
      monitor cannot be interrupted. The timeout exceeds every wait inside a test, whose message says more.
      jqwik gets no database, from which it would replay earlier failures instead of the seed.
    -->
    <test.configuration>
      junit.jupiter.execution.timeout.default = 10 m
      junit.jupiter.execution.timeout.thread.mode.default = SEPARATE_THREAD
      junit.jupiter.execution.timeout.threaddump.enabled = true
      jqwik.database =
      jqwik.reporting.onlyfailures = true
      jqwik.tries.default = ${test.tries}
    </test.configuration>
    <!-- Kills a test JVM that hangs outside a test. One JVM runs a module's whole tier. In seconds. -->
    <test.process.timeout>3600</test.process.timeout>
    <!-- For properties that set no number of tries. -->
    <test.tries>1000</test.tries>
    <!-- The same for the slow, model-based properties of the engine and the shard server. -->
    <test.model.tries>10</test.model.tries>

    <!-- The tier profiles override these: see CONTRIBUTING.md. -->
    <tally.tier>default</tally.tier>
    <tally.seed>1</tally.seed>
    <test.tags>none()</test.tags>
    <!-- Unit tests provoke errors, so their logs go to files next to the reports. -->
    <test.quiet>true</test.quiet>
    <test.skipUnit>${skipTests}</test.skipUnit>
    <!-- Surefire can only require a selected test in every module. This checks the whole build, in its last module. -->
    <test.selection.check>
      root = new File("${maven.multiModuleProjectDirectory}");
      modules = "${session.projects}";
      module = "${project}";
      tier = "${tally.tier}";
      startMillis = ${session.request.startTime.time}L;
      source(root + "/.mvn/selected-tests.bsh");
      haveRun
    </test.selection.check>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!--
        BOMs. The first import wins, so the order is the policy: Netty first, because ZooKeeper, BookKeeper and Vert.x
        ask for three different versions and a mix of them fails at run time.
      -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>bom</artifactId>
        <version>${aws-sdk.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-bom</artifactId>
        <version>${slf4j.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-bom</artifactId>
        <version>${micrometer.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>

      <!-- Our own modules -->
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-testkit</artifactId>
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
        <artifactId>tallyring-shard-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-rpc-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-query</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-engine</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>com.nimbusds</groupId>
        <artifactId>nimbus-jose-jwt</artifactId>
        <version>${nimbus-jose-jwt.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcpkix-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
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
        <artifactId>tallyring-test</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-kafka</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.kafka</groupId>
        <artifactId>kafka-clients</artifactId>
        <version>${kafka.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.avro</groupId>
        <artifactId>avro</artifactId>
        <version>${avro.version}</version>
      </dependency>
      <!-- A broker, for tests. -->
      <dependency>
        <groupId>org.apache.kafka</groupId>
        <artifactId>kafka_2.13</artifactId>
        <version>${kafka.version}</version>
        <exclusions>
          <exclusion>
            <groupId>org.apache.logging.log4j</groupId>
            <artifactId>log4j-core</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-shard-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-bookkeeper</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-aggregator</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-server-assembly</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-connection</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-storage</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-mapping</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-files</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-export</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-load</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tallyring</groupId>
        <artifactId>tallyring-archive</artifactId>
        <version>${project.version}</version>
        <type>pom</type>
      </dependency>

      <!-- Pins that settle a disagreement between our dependencies -->
      <!-- gRPC asks for the android flavour, and that one would win. -->
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>${guava.version}</version>
      </dependency>
      <!-- Jedis asks for an older one than gRPC. -->
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>${gson.version}</version>
      </dependency>
      <!-- gRPC asks for an older one that belongs to Protobuf 3. -->
      <dependency>
        <groupId>com.google.api.grpc</groupId>
        <artifactId>proto-google-common-protos</artifactId>
        <version>${common-protos.version}</version>
      </dependency>
      <!-- The next five only satisfy requireUpperBoundDeps: the nearest version is not the highest one. -->
      <dependency>
        <groupId>com.google.errorprone</groupId>
        <artifactId>error_prone_annotations</artifactId>
        <version>${error-prone-annotations.version}</version>
      </dependency>
      <!-- ZooKeeper asks for 2.17.0, BookKeeper for 2.19.0, commons-csv for 2.20.0, commons-configuration2 for 2.22.0. -->
      <dependency>
        <groupId>commons-io</groupId>
        <artifactId>commons-io</artifactId>
        <version>${commons-io.version}</version>
      </dependency>
      <!-- commons-compress asks for 3.18.0, commons-configuration2 for 3.20.0. -->
      <dependency>
        <groupId>org.apache.commons</groupId>
        <artifactId>commons-lang3</artifactId>
        <version>${commons-lang3.version}</version>
      </dependency>
      <dependency>
        <groupId>commons-logging</groupId>
        <artifactId>commons-logging</artifactId>
        <version>${commons-logging.version}</version>
      </dependency>

      <!--
        Coordination and journal. ZooKeeper and BookKeeper each bring Netty's native libraries for every platform;
        an exclusion cannot name a classifier, so they are excluded in all places and cli adds those for Linux on x86-64 back.
        A native has to be excluded everywhere: one place left brings it back.
      -->
      <dependency>
        <groupId>org.apache.zookeeper</groupId>
        <artifactId>zookeeper</artifactId>
        <version>${zookeeper.version}</version>
        <exclusions>
          <!-- Its own, older logback; we bring the one binding. -->
          <exclusion>
            <groupId>ch.qos.logback</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <!-- Asks for an older ZooKeeper than the one above. -->
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-recipes</artifactId>
        <version>${curator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-test</artifactId>
        <version>${curator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.bookkeeper</groupId>
        <artifactId>bookkeeper-server</artifactId>
        <version>${bookkeeper.version}</version>
        <exclusions>
          <!-- A second SLF4J binding. -->
          <exclusion>
            <groupId>org.apache.logging.log4j</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <!-- The rest halves the size of the class path; a bookie with SortedLedgerStorage needs none of it. -->
          <exclusion>
            <groupId>org.rocksdb</groupId>
            <artifactId>rocksdbjni</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.bouncycastle</groupId>
            <artifactId>bc-fips</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.apache.bookkeeper.http</groupId>
            <artifactId>http-server</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.apache.httpcomponents</groupId>
            <artifactId>httpclient</artifactId>
          </exclusion>
          <exclusion>
            <groupId>com.lmax</groupId>
            <artifactId>disruptor</artifactId>
          </exclusion>
          <exclusion>
            <groupId>com.beust</groupId>
            <artifactId>jcommander</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.apache.bookkeeper</groupId>
            <artifactId>bookkeeper-tools-framework</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.apache.bookkeeper</groupId>
            <artifactId>cpu-affinity</artifactId>
          </exclusion>
          <exclusion>
            <groupId>commons-beanutils</groupId>
            <artifactId>commons-beanutils</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.reactivex.rxjava3</groupId>
            <artifactId>rxjava</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.netty</groupId>
            <artifactId>netty-tcnative-boringssl-static</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.netty</groupId>
            <artifactId>netty-transport-native-epoll</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.netty</groupId>
            <artifactId>netty-transport-native-io_uring</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <!-- The ZooKeeper server needs these two at run time and declares them as provided. -->
      <dependency>
        <groupId>io.dropwizard.metrics</groupId>
        <artifactId>metrics-core</artifactId>
        <version>${metrics-core.version}</version>
      </dependency>
      <dependency>
        <groupId>org.xerial.snappy</groupId>
        <artifactId>snappy-java</artifactId>
        <version>${snappy.version}</version>
      </dependency>

      <!-- Aggregator -->
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-core</artifactId>
        <version>${vertx.version}</version>
        <exclusions>
          <!-- Vert.x works with either generation of Jackson. -->
          <exclusion>
            <groupId>tools.jackson.core</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.github.ben-manes.caffeine</groupId>
        <artifactId>caffeine</artifactId>
        <version>${caffeine.version}</version>
      </dependency>
      <!-- These two render pages and draw charts. Pages has their paths, which include the versions. -->
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>preact</artifactId>
        <version>${preact.version}</version>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>uplot</artifactId>
        <version>${uplot.version}</version>
      </dependency>

      <!-- Spring Boot, without its BOM, which would decide about the servers' libraries. -->
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-autoconfigure</artifactId>
        <version>${spring-boot.version}</version>
      </dependency>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-actuator-autoconfigure</artifactId>
        <version>${spring-boot.version}</version>
      </dependency>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-test</artifactId>
        <version>${spring-boot.version}</version>
      </dependency>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-health</artifactId>
        <version>${spring-boot-health.version}</version>
        <exclusions>
          <!-- All of Spring Boot 4. -->
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>

      <!-- Small libraries -->
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>me.lemire.integercompression</groupId>
        <artifactId>JavaFastPFOR</artifactId>
        <version>${javafastpfor.version}</version>
      </dependency>
      <dependency>
        <groupId>com.dynatrace.hash4j</groupId>
        <artifactId>hash4j</artifactId>
        <version>${hash4j.version}</version>
      </dependency>
      <dependency>
        <groupId>jakarta.servlet</groupId>
        <artifactId>jakarta.servlet-api</artifactId>
        <version>${servlet-api.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.datasketches</groupId>
        <artifactId>datasketches-java</artifactId>
        <version>${datasketches.version}</version>
      </dependency>
      <dependency>
        <groupId>com.carrotsearch</groupId>
        <artifactId>hppc</artifactId>
        <version>${hppc.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>me.tongfei</groupId>
        <artifactId>progressbar</artifactId>
        <version>${progressbar.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.commons</groupId>
        <artifactId>commons-compress</artifactId>
        <version>${commons-compress.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tukaani</groupId>
        <artifactId>xz</artifactId>
        <version>${xz.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.luben</groupId>
        <artifactId>zstd-jni</artifactId>
        <version>${zstd-jni.version}</version>
      </dependency>
      <dependency>
        <groupId>org.dhatim</groupId>
        <artifactId>fastexcel-reader</artifactId>
        <version>${fastexcel.version}</version>
      </dependency>
      <dependency>
        <groupId>org.dhatim</groupId>
        <artifactId>fastexcel</artifactId>
        <version>${fastexcel.version}</version>
      </dependency>
      <dependency>
        <groupId>nl.basjes.parse.httpdlog</groupId>
        <artifactId>httpdlog-parser</artifactId>
        <version>${httpdlog-parser.version}</version>
        <exclusions>
          <!-- IP geolocation, which is not used. -->
          <exclusion>
            <groupId>com.maxmind.geoip2</groupId>
            <artifactId>geoip2</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.github.ua-parser</groupId>
        <artifactId>uap-java</artifactId>
        <version>${uap-java.version}</version>
        <exclusions>
          <!-- Only for its CachingParser, which is not used. -->
          <exclusion>
            <groupId>org.apache.commons</groupId>
            <artifactId>commons-collections4</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.jerolba</groupId>
        <artifactId>carpet-record</artifactId>
        <version>${carpet.version}</version>
        <exclusions>
          <!-- Files are written without Hadoop and with a codec of our own: 12 MB and a dozen jars less. -->
          <exclusion>
            <groupId>org.apache.hadoop</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.airlift</groupId>
            <artifactId>aircompressor</artifactId>
          </exclusion>
          <exclusion>
            <groupId>commons-pool</groupId>
            <artifactId>commons-pool</artifactId>
          </exclusion>
          <exclusion>
            <groupId>javax.annotation</groupId>
            <artifactId>javax.annotation-api</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.apache.parquet</groupId>
            <artifactId>parquet-variant</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <!-- Carpet asks for an older Parquet, which embeds an outdated Jackson. -->
      <dependency>
        <groupId>org.apache.parquet</groupId>
        <artifactId>parquet-column</artifactId>
        <version>${parquet.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.parquet</groupId>
        <artifactId>parquet-common</artifactId>
        <version>${parquet.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.parquet</groupId>
        <artifactId>parquet-hadoop</artifactId>
        <version>${parquet.version}</version>
      </dependency>
      <!-- Only for the compiler, which wants to know the types of all overloads of a method. -->
      <dependency>
        <groupId>org.apache.hadoop</groupId>
        <artifactId>hadoop-common</artifactId>
        <version>${hadoop.version}</version>
        <scope>provided</scope>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId>
        <artifactId>postgresql</artifactId>
        <version>${postgresql.version}</version>
        <exclusions>
          <!-- Annotations for a checker that is not run here. -->
          <exclusion>
            <groupId>org.checkerframework</groupId>
            <artifactId>checker-qual</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>io.debezium</groupId>
        <artifactId>debezium-embedded</artifactId>
        <version>${debezium.version}</version>
      </dependency>
      <dependency>
        <groupId>io.debezium</groupId>
        <artifactId>debezium-connector-postgres</artifactId>
        <version>${debezium.version}</version>
      </dependency>
      <!-- For Debezium. Kafka Connect uses internal classes of kafka-clients, so their versions must match. -->
      <dependency>
        <groupId>org.apache.kafka</groupId>
        <artifactId>connect-api</artifactId>
        <version>${kafka.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.kafka</groupId>
        <artifactId>connect-json</artifactId>
        <version>${kafka.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.kafka</groupId>
        <artifactId>connect-runtime</artifactId>
        <version>${kafka.version}</version>
      </dependency>
      <dependency>
        <groupId>org.duckdb</groupId>
        <artifactId>duckdb_jdbc</artifactId>
        <version>${duckdb.version}</version>
      </dependency>
      <dependency>
        <groupId>redis.clients</groupId>
        <artifactId>jedis</artifactId>
        <version>${jedis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.commons</groupId>
        <artifactId>commons-csv</artifactId>
        <version>${commons-csv.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.commons</groupId>
        <artifactId>commons-text</artifactId>
        <version>${commons-text.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>

      <!-- Tests and benchmarks -->
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
      </dependency>
      <dependency>
        <groupId>net.jqwik</groupId>
        <artifactId>jqwik</artifactId>
        <version>${jqwik.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>com.microsoft.playwright</groupId>
        <artifactId>playwright</artifactId>
        <version>${playwright.version}</version>
      </dependency>
      <dependency>
        <groupId>com.deque.html.axe-core</groupId>
        <artifactId>playwright</artifactId>
        <version>${axe-playwright.version}</version>
      </dependency>
      <dependency>
        <groupId>com.marcnuri.helm-java</groupId>
        <artifactId>helm-java</artifactId>
        <version>${helm-java.version}</version>
      </dependency>
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>kubernetes-model-apps</artifactId>
        <version>${kubernetes-model.version}</version>
      </dependency>
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>kubernetes-model-batch</artifactId>
        <version>${kubernetes-model.version}</version>
      </dependency>
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>kubernetes-model-policy</artifactId>
        <version>${kubernetes-model.version}</version>
      </dependency>
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>kubernetes-model-rbac</artifactId>
        <version>${kubernetes-model.version}</version>
      </dependency>
      <dependency>
        <groupId>org.yaml</groupId>
        <artifactId>snakeyaml</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <!-- Only annotations: needed to compile, absence at run time does no harm. -->
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>${maven-clean-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>${maven-resources-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>${maven-install-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>${maven-deploy-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${maven-dependency-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${maven-jar-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-assembly-plugin</artifactId>
          <version>${maven-assembly-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>${cyclonedx-maven-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.vafer</groupId>
          <artifactId>jdeb</artifactId>
          <version>${jdeb.version}</version>
        </plugin>
        <plugin>
          <groupId>com.google.cloud.tools</groupId>
          <artifactId>jib-maven-plugin</artifactId>
          <version>${jib-maven-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>license-maven-plugin</artifactId>
          <version>${license-maven-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>${exec-maven-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>${maven-shade-plugin.version}</version>
        </plugin>
        <plugin>
          <!-- For the published libraries, so that users' IDEs show the Javadoc. -->
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>${maven-source-plugin.version}</version>
          <executions>
            <execution>
              <goals>
                <goal>jar-no-fork</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>${maven-javadoc-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>${protobuf-maven-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>${maven-compiler-plugin.version}</version>
          <configuration>
            <parameters>true</parameters>
            <compilerArgs>
              <!-- Otherwise each string concatenation is linked on first use, which takes 10% of a short command. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
            <showWarnings>false</showWarnings>
            <!-- A module that needs an annotation processor names it. -->
            <proc>none</proc>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${maven-surefire.version}</version>
          <configuration>
            <argLine>${test.argLine}</argLine>
            <forkedProcessTimeoutInSeconds>${test.process.timeout}</forkedProcessTimeoutInSeconds>
            <properties>
              <configurationParameters>${test.configuration}</configurationParameters>
            </properties>
            <includes>
              <include>**/*Test.java</include>
            </includes>
            <skipTests>${test.skipUnit}</skipTests>
            <!-- Modules build one at a time, so each fork has a core. -->
            <forkCount>2</forkCount>
            <redirectTestOutputToFile>${test.quiet}</redirectTestOutputToFile>
            <runOrder>alphabetical</runOrder>
            <groups>${test.tags}</groups>
            <reportsDirectory>${project.build.directory}/test-reports/${tally.tier}</reportsDirectory>
            <systemPropertyVariables>
              <tally.tier>${tally.tier}</tally.tier>
              <tally.seed>${tally.seed}</tally.seed>
            </systemPropertyVariables>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${maven-surefire.version}</version>
          <configuration>
            <argLine>${test.argLine}</argLine>
            <forkedProcessTimeoutInSeconds>${test.process.timeout}</forkedProcessTimeoutInSeconds>
            <properties>
              <configurationParameters>${test.configuration}</configurationParameters>
            </properties>
            <includes>
              <include>**/*IT.java</include>
            </includes>
            <groups>${test.tags}</groups>
            <!-- Concurrent tiers must not share these files. -->
            <tempDir>failsafe-${tally.tier}</tempDir>
            <summaryFile>${project.build.directory}/test-reports/${tally.tier}/failsafe-summary.xml</summaryFile>
            <reportsDirectory>${project.build.directory}/test-reports/${tally.tier}</reportsDirectory>
            <systemPropertyVariables>
              <tally.tier>${tally.tier}</tally.tier>
              <tally.seed>${tally.seed}</tally.seed>
            </systemPropertyVariables>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless-maven-plugin.version}</version>
          <configuration>
            <java>
              <includes>
                <include>src/*/java/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>${maven-enforcer-plugin.version}</version>
          <executions>
            <execution>
              <id>tools</id>
              <inherited>false</inherited>
              <goals>
                <goal>enforce</goal>
              </goals>
              <configuration>
                <rules>
                  <requireJavaVersion>
                    <version>[25,)</version>
                  </requireJavaVersion>
                  <requireMavenVersion>
                    <version>[3.10,)</version>
                  </requireMavenVersion>
                </rules>
              </configuration>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- What `tally` builds on first use. -->
      <id>first-use</id>
      <properties>
        <maven.test.skip>true</maven.test.skip>
        <maven.source.skip>true</maven.source.skip>
      </properties>
    </profile>
    <profile>
      <!-- Static analysis. -->
      <id>lint</id>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <!-- Error Prone runs inside Maven's JVM, which .mvn/jvm.config opens for it. -->
                <fork>false</fork>
                <showWarnings>true</showWarnings>
                <compilerArgs combine.children="append">
                  <arg>-XDcompilePolicy=simple</arg>
                  <arg>--should-stop=ifError=FLOW</arg>
                  <!-- By default, javac omits all warnings after the first 100. -->
                  <arg>-Xmaxwarns</arg>
                  <arg>10000</arg>
                  <!-- classfile: BookKeeper's class files name annotations whose jar is not published with it. -->
                  <arg>-Xlint:all,-processing,-serial,-classfile</arg>
                  <arg>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/target/generated-sources/.* -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</arg>
                </compilerArgs>
                <annotationProcessorPaths>
                  <path>
                    <groupId>com.google.errorprone</groupId>
                    <artifactId>error_prone_core</artifactId>
                    <version>${error-prone.version}</version>
                  </path>
                  <path>
                    <groupId>com.uber.nullaway</groupId>
                    <artifactId>nullaway</artifactId>
                    <version>${nullaway.version}</version>
                  </path>
                </annotationProcessorPaths>
              </configuration>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-enforcer-plugin</artifactId>
              <executions>
                <execution>
                  <id>dependencies</id>
                  <goals>
                    <goal>enforce</goal>
                  </goals>
                  <configuration>
                    <rules>
                      <banDuplicatePomDependencyVersions/>
                      <requireUpperBoundDeps/>
                      <bannedDependencies>
                        <excludes>
                          <!-- One SLF4J binding: logback. -->
                          <exclude>log4j:log4j</exclude>
                          <exclude>org.apache.logging.log4j:log4j-core</exclude>
                          <exclude>org.apache.logging.log4j:log4j-slf4j-impl</exclude>
                          <exclude>org.apache.logging.log4j:log4j-slf4j2-impl</exclude>
                          <exclude>org.slf4j:slf4j-log4j12</exclude>
                          <exclude>org.slf4j:slf4j-reload4j</exclude>
                          <exclude>org.slf4j:slf4j-simple</exclude>
                          <!-- Before 1.3 it knows no SLF4J. -->
                          <exclude>commons-logging:commons-logging:(,1.3.0)</exclude>
                          <!-- With the shaded one there would be two transports of equal priority. -->
                          <exclude>io.grpc:grpc-netty</exclude>
                          <!-- JUnit 4 comes with grpc-testing, for tests only. -->
                          <exclude>junit:junit:*:*:compile</exclude>
                          <exclude>junit:junit:*:*:provided</exclude>
                          <exclude>junit:junit:*:*:runtime</exclude>
                        </excludes>
                      </bannedDependencies>
                    </rules>
                  </configuration>
                </execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>com.diffplug.spotless</groupId>
              <artifactId>spotless-maven-plugin</artifactId>
              <executions>
                <execution>
                  <id>format</id>
                  <phase>validate</phase>
                  <goals>
                    <goal>check</goal>
                  </goals>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <profile>
      <id>packages</id>
      <activation>
        <property>
          <name>skipTests</name>
        </property>
      </activation>
      <properties>
        <packages.phase>package</packages.phase>
      </properties>
    </profile>
    <profile>
      <id>extended</id>
      <properties>
        <packages.phase>package</packages.phase>
        <tally.tier>extended</tally.tier>
        <test.tags>extended &amp; !(integrations | clusters | soak)</test.tags>
      </properties>
    </profile>
    <profile>
      <id>integrations</id>
      <properties>
        <packages.phase>package</packages.phase>
        <tally.tier>integrations</tally.tier>
        <test.tags>integrations &amp; !soak</test.tags>
        <test.skipUnit>true</test.skipUnit>
      </properties>
    </profile>
    <profile>
      <id>clusters</id>
      <properties>
        <tally.tier>clusters</tally.tier>
        <test.tags>clusters &amp; !soak</test.tags>
        <test.skipUnit>true</test.skipUnit>
      </properties>
    </profile>
    <profile>
      <!-- The pure code, the models and the simulation, for `mvn test -Pquick -pl shard-server -am`. -->
      <id>quick</id>
      <properties>
        <test.model.tries>2</test.model.tries>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <includes combine.self="override">
                <include>org/tallyring/topology/**/*Test.java</include>
                <include>org/tallyring/query/**/*Test.java</include>
                <include>org/tallyring/aggregator/merge/*Test.java</include>
                <include>org/tallyring/shardserver/engine/**/*Test.java</include>
                <include>**/*ModelTest.java</include>
                <include>**/*SimulationTest.java</include>
              </includes>
              <!-- Each of these takes longer than 7 s. -->
              <excludes>
                <exclude>**/MaintainedViewsTest.java</exclude>
                <exclude>**/RuleArrivalTest.java</exclude>
                <exclude>**/SmallHeapTest.java</exclude>
                <exclude>**/StoredSketchesTest.java</exclude>
                <exclude>**/UsualTest.java</exclude>
              </excludes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- -Dtest=NAME runs nothing else, and finds the class in any tier but the soak. -->
      <id>named-tests</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <test.tags>!soak</test.tags>
        <test.quiet>false</test.quiet>
        <skipITs>true</skipITs>
        <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>named-tests</id>
                <phase>test</phase>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <skip>${skipTests}</skip>
                  <rules>
                    <evaluateBeanshell>
                      <condition>${test.selection.check}("${test}")</condition>
                      <message>-Dtest=${test}: a name has matched no test. Check its spelling, and the modules in -pl. A soak test needs -Psoak</message>
                    </evaluateBeanshell>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- -Dit.test=NAME runs nothing else, and finds the class in any tier but the soak. -->
      <id>named-system-tests</id>
      <activation>
        <property>
          <name>it.test</name>
        </property>
      </activation>
      <properties>
        <test.tags>!soak</test.tags>
        <test.skipUnit>true</test.skipUnit>
        <packages.phase>package</packages.phase>
        <tally.tier>named</tally.tier>
        <skipITs>false</skipITs>
        <failsafe.failIfNoSpecifiedTests>false</failsafe.failIfNoSpecifiedTests>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>named-system-tests</id>
                <phase>post-integration-test</phase>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <skip>${skipTests}</skip>
                  <rules>
                    <evaluateBeanshell>
                      <condition>${test.selection.check}("${it.test}")</condition>
                      <message>-Dit.test=${it.test}: a name has matched no test. Check its spelling, and the modules in -pl. A soak test needs -Psoak</message>
                    </evaluateBeanshell>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- All tiers at full size with a fresh seed, and the runs that are too long for CI. It overrides the profiles above. -->
      <id>soak</id>
      <properties>
        <packages.phase>package</packages.phase>
        <tally.tier>soak</tally.tier>
        <maven.build.timestamp.format>yyyyMMddHHmmss</maven.build.timestamp.format>
        <tally.seed>${maven.build.timestamp}</tally.seed>
        <test.tags>any() | none()</test.tags>
        <test.quiet>false</test.quiet>
        <test.model.tries>150</test.model.tries>
        <test.process.timeout>0</test.process.timeout>
      </properties>
    </profile>
    <profile>
      <!-- Builds nothing, for running a tier on what `mvn package -DskipTests` has built. Two tiers can then run at once. -->
      <id>prebuilt</id>
      <properties>
        <!-- Jars are still packaged, if only to be found unchanged: other modules resolve them that way. -->
        <assembly.skipAssembly>true</assembly.skipAssembly>
        <cyclonedx.skip>true</cyclonedx.skip>
        <enforcer.skip>true</enforcer.skip>
        <exec.skip>true</exec.skip>
        <license.skipAddThirdParty>true</license.skipAddThirdParty>
        <maven.clean.skip>true</maven.clean.skip>
        <maven.main.skip>true</maven.main.skip>
        <maven.source.skip>true</maven.source.skip>
        <protobuf.skip>true</protobuf.skip>
      </properties>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <!-- The property maven.test.skip would also skip running the tests. -->
                <skip>true</skip>
              </configuration>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-resources-plugin</artifactId>
              <configuration>
                <skip>true</skip>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
  </profiles>
</project>
