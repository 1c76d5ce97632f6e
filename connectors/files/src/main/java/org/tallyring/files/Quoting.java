package org.tallyring.files;

/** The values of {@code --quote}. */
public enum Quoting {
  /** A double quote is an ordinary character. */
  NONE,
  /** Double quotes enclose fields, as in RFC 4180. */
  DOUBLE
}
