package io.quorder;

/** Options for erasing personal data. */
public final class ForgetOptions extends Options<ForgetOptions> {

  /** Names the person or program that sends the command. */
  public ForgetOptions actor(String actor) {
    return param("actor", actor);
  }

  /** Changes nothing, and returns the result that the call would have. */
  public ForgetOptions dryRun() {
    return param("dry_run", true);
  }
}
