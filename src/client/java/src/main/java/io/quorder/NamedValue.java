package io.quorder;

/** A value that is sent as a string. Generated enums implement it, and so may your own types. */
public interface NamedValue {
  /** Returns the string, as the definition of the machine spells it. */
  String value();
}
