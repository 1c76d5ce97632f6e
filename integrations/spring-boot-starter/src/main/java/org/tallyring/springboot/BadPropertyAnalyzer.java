package org.tallyring.springboot;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Has Spring Boot print what is wrong in place of a stack trace when the application starts. */
final class BadPropertyAnalyzer extends AbstractFailureAnalyzer<BadProperty> {

  @Override
  protected FailureAnalysis analyze(Throwable root, BadProperty cause) {
    return new FailureAnalysis(
        cause.getMessage(), "Correct the property in the application's configuration.", cause);
  }
}
