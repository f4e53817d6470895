package io.quorder;

/** The token is missing or invalid. */
public final class UnauthorizedException extends RefusedException {
  private static final long serialVersionUID = 1L;

  UnauthorizedException(Fault fault) {
    super(fault);
  }
}
