package org.tallyring.springboot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DeferredImportSelector;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.core.io.support.SpringFactoriesLoader.FailureHandler;
import org.springframework.core.type.AnnotationMetadata;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;

/** Tests a Spring Boot 3 application without a cluster: a socket listens but never responds. */
final class StarterTest {

  @Configuration(proxyBeanMethods = false)
  @Import(WhatTheJarLists.class)
  static class Application {}

  /**
   * Imports the auto-configurations as Spring Boot does: after the application's beans, and by
   * name, because they refer to classes that may be missing.
   */
  static final class WhatTheJarLists implements DeferredImportSelector {
    @Override
    public String[] selectImports(AnnotationMetadata application) {
      return ImportCandidates.load(AutoConfiguration.class, getClass().getClassLoader())
          .getCandidates()
          .stream()
          .filter(name -> name.startsWith("org.tallyring."))
          .toArray(String[]::new);
    }
  }

  private ServerSocket silent;
  private ApplicationContextRunner application;

  @BeforeEach
  void listen() throws Exception {
    silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    application =
        new ApplicationContextRunner()
            .withUserConfiguration(Application.class)
            .withPropertyValues("tallyring.servers=127.0.0.1:" + silent.getLocalPort());
  }

  @AfterEach
  void close() throws IOException {
    silent.close();
  }

  @Test
  void configuresTheClientAndClosesItWithTheApplication() {
    List<TallyringClient> used = new ArrayList<>();
    application
        .withPropertyValues("tallyring.deadline=150ms", "tallyring.namespace=shop")
        .run(context -> {
          TallyringClient client = context.getBean(TallyringClient.class);
          assertThatThrownBy(() -> client.recordAsync(Increment.of("clicks", "a")).join())
              .hasMessageContaining("within PT0.15S");
          used.add(client);
        });

    assertThatThrownBy(() -> used.get(0).record("clicks", "a"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("closed");
  }

  @Test
  void anApplicationMayDefineItsOwnClient() {
    TallyringClient own =
        TallyringClient.builder().servers("127.0.0.1:" + silent.getLocalPort()).build();
    application
        .withPropertyValues("tallyring.servers=")
        .withBean("own", TallyringClient.class, () -> own)
        .run(context -> assertThat(context).getBean(TallyringClient.class).isSameAs(own));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "servers=          | tallyring.servers: none (expected: at least one host:port)",
        "servers=shop      | tallyring.servers: shop (expected: host:port, or an http or https URL)",
        "deadline=-1s      | tallyring.deadline: PT-1S (expected: positive)",
        "max-bytes-in-flight=1B |" + " tallyring.max-bytes-in-flight: 1 (expected: at least 65536)",
        "max-block=-1s     | tallyring.max-block: PT-1S (expected: zero or positive)",
        "exit-timeout=-1s  | tallyring.exit-timeout: PT-1S (expected: zero or positive)",
        "certificate=/none | tallyring.certificate requires tallyring.key; set both or neither",
        "key=/none         | tallyring.key requires tallyring.certificate; set both or neither",
        "ca=/none          | tallyring.ca: /none (expected: a readable file)",
        "token-file=/none  | tallyring.token: in /none (expected: a readable file)"
      })
  void rejectsAnInvalidPropertyAtStartup(String property, String message) {
    application
        .withPropertyValues("tallyring." + property)
        .run(context -> {
          FailureAnalysis told = ourAnalyzer().analyze(context.getStartupFailure());
          assertThat(Objects.requireNonNull(told).getDescription()).isEqualTo(message);
        });
  }

  /** The starter's failure analyzer, discovered as Spring Boot would discover it. */
  private static FailureAnalyzer ourAnalyzer() {
    return SpringFactoriesLoader.forDefaultResourceLocation()
        // Some of Spring Boot's own analyzers cannot be instantiated here.
        .load(FailureAnalyzer.class, FailureHandler.handleMessage((message, failure) -> {}))
        .stream()
        .filter(BadPropertyAnalyzer.class::isInstance)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void healthIsDownWithAReasonIfNoServerResponds() {
    application.run(context -> {
      Health health = context.getBean("tallyringHealthIndicator", HealthIndicator.class).health();

      assertThat(health.getStatus()).isEqualTo(Status.DOWN);
      assertThat(health.getDetails())
          .containsEntry("rangesTotal", 0)
          .extractingByKey("reason")
          .asString()
          .contains("127.0.0.1:" + silent.getLocalPort());
    });
  }

  @Test
  void healthIndicatorCanBeDisabled() {
    application
        .withPropertyValues("management.health.tallyring.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean(HealthIndicator.class));
  }

  @Test
  void bindsTheClientsMeters() {
    MeterRegistry registry = new SimpleMeterRegistry();
    application
        .withPropertyValues("tallyring.namespace=shop")
        .run(context -> {
          context.getBean(MeterBinder.class).bindTo(registry);

          assertThat(
                  registry
                      .get("tallyring.client.recorded.increments")
                      .tag("namespace", "shop")
                      .functionCounter()
                      .count())
              .isZero();
        });
  }

  @Test
  void registersOnlyTheClientWithoutActuatorAndMicrometer() {
    application
        .withClassLoader(
            new FilteredClassLoader("io.micrometer", "org.springframework.boot.actuate"))
        .run(context ->
            assertThat(context)
                .hasNotFailed()
                .hasSingleBean(TallyringClient.class)
                .doesNotHaveBean("tallyringHealthIndicator")
                .doesNotHaveBean("tallyringMetrics"));
  }
}
