package io.quorder;

import java.util.List;

/** Options for erasing personal data. */
public final class ForgetOptions extends Options<ForgetOptions> {

  /** Names the person or program that sends the command. */
  public ForgetOptions actor(String actor) {
    return param("actor", actor);
  }

  /** Erases only the orders with these spellings, of those that a loose index finds. */
  public ForgetOptions spellings(String... spellings) {
    return param("spellings", List.of(spellings));
  }

  /** Changes nothing, and returns the result that the call would have. */
  public ForgetOptions dryRun() {
    return param("dry_run", true);
  }
}
