package io.quorder;

/** Options of {@link QuorderClient#call}. */
public final class CallOptions extends Options<CallOptions> {
  private String node;

  /** Sends the request only to this node ("host:port"), as methods such as backup.read need. */
  public CallOptions node(String address) {
    Settings.parseAddress(address);
    node = address;
    return this;
  }

  String node() {
    return node;
  }
}
