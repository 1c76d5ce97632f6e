package org.tallyring.springboot;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Makes Spring Boot report an invalid property at startup, instead of a stack trace. */
final class BadPropertyAnalyzer extends AbstractFailureAnalyzer<BadProperty> {

  @Override
  protected FailureAnalysis analyze(Throwable root, BadProperty cause) {
    return new FailureAnalysis(
        cause.getMessage(), "Correct the property in the application's configuration.", cause);
  }
}
