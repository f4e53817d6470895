package io.quorder;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The validated settings of a client. */
record Settings(
    List<String> endpoints,
    String cluster,
    String name,
    Duration timeout,
    Duration copyTimeout,
    Duration connectTimeout,
    Security security,
    Executor executor) {
  /** Longer times are shortened to this, about 35 years, so that sums cannot overflow. */
  static final long MAX_MILLIS = 1L << 40;

  private static final Pattern ADDRESS =
      Pattern.compile("(?:\\[([^\\]]*:[^\\]]*)\\]|([^:\\s]+)):(\\d{1,5})");

  /** Splits "host:port" or "[::1]:port" without resolving the name. */
  static InetSocketAddress parseAddress(String address) {
    Matcher parts = ADDRESS.matcher(address);
    int port = parts.matches() ? Integer.parseInt(parts.group(3)) : 0;
    if (port < 1 || port > 65_535) {
      throw new IllegalArgumentException(
          "'" + address + "' is not host:port with a port from 1 to 65535");
    }
    return InetSocketAddress.createUnresolved(
        parts.group(1) == null ? parts.group(2) : parts.group(1), port);
  }

  /** Splits at commas and blanks, since settings files use both. */
  static List<String> parseEndpoints(String endpoints) {
    List<String> addresses =
        Stream.of(endpoints.split("[,\\s]+")).filter(one -> !one.isEmpty()).distinct().toList();
    addresses.forEach(Settings::parseAddress);
    return addresses;
  }

  /** Returns the id of a cluster without surrounding blanks. "" means no id. */
  static String parseCluster(String id) {
    if (!id.strip().matches("[a-z0-9-]{0,63}")) {
      throw new IllegalArgumentException(
          "cluster or QUORDER_CLUSTER must be the id of a cluster, not '"
              + id
              + "': up to 63 characters of a-z, 0-9 and -,"
              + " as `quorderctl cluster status` prints it");
    }
    return id.strip();
  }

  static Duration positive(String name, Duration time) {
    if (time.compareTo(Duration.ofMillis(1)) < 0) {
      throw new IllegalArgumentException(name + " must be at least 1 ms");
    }
    return time.compareTo(Duration.ofMillis(MAX_MILLIS)) > 0 ? Duration.ofMillis(MAX_MILLIS) : time;
  }
}
