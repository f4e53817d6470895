package io.quorder;

import java.util.List;

/** The program is not permitted to do this. */
public final class ForbiddenException extends RefusedException {
  private static final long serialVersionUID = 1L;

  ForbiddenException(Fault fault) {
    super(fault);
  }

  /** Returns the missing right, or "role", "machine" or "tls". */
  public String needs() {
    return fields().string("needs");
  }

  /** Returns the roles of which the program needs one. */
  public List<String> roles() {
    return fields().strings("roles");
  }
}
