package io.quorder;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The optional parameters of a call. A call copies them when it starts, so an instance can be used
 * again. It must not be changed while another thread uses it.
 *
 * @param <T> the subclass, which each setter returns
 */
public abstract class Options<T extends Options<T>> {
  private final Map<String, Object> params = new HashMap<>();
  private Duration timeout;

  Options() {}

  /** Limits the time of the call, with all its retries, instead of the timeout of the client. */
  public final T timeout(Duration limit) {
    timeout = Settings.positive("timeout", limit);
    return self();
  }

  /** Sets a parameter by its name in the protocol, with the protocol's units. Null removes it. */
  public final T param(String name, Object value) {
    if (value == null) {
      params.remove(name);
    } else {
      params.put(name, value);
    }
    return self();
  }

  @SuppressWarnings("unchecked")
  final T self() {
    return (T) this;
  }

  /** Starts a command that has these options. */
  final Command command(String method) {
    return new Command(method, new HashMap<>(params), timeout);
  }

  final Map<String, Object> params() {
    return params;
  }
}
