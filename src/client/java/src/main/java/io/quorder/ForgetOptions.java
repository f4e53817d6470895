package io.quorder;

import java.util.List;

/** Options for erasing personal data. */
public final class ForgetOptions extends Options<ForgetOptions> {

  // generated: setters (tools/generator/update)

  /** The person or program that sends the command. */
  public ForgetOptions actor(String actor) {
    return param("actor", actor);
  }

  /** With a loose index, only the orders with these spellings. */
  public ForgetOptions spellings(String... spellings) {
    return param("spellings", List.of(spellings));
  }

  /** Return the result, but erase nothing. */
  public ForgetOptions dryRun() {
    return param("dry_run", true);
  }

  // end
}
