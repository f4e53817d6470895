package io.quorder;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.channels.Selector;
import java.nio.file.FileSystemException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLException;

/** Keeps the connections to the nodes, and finds the leader. Runs on the I/O thread. */
final class Cluster {
  /** Destinations of calls, in addition to the address of a node. */
  static final String LEADER = "the leader";

  static final String ANY = "any node";

  private static final System.Logger LOG = System.getLogger("io.quorder");

  /** The limit for learning addresses from nodes. */
  private static final int MAX_NODES = 16;

  // The intervals between two hellos: while calls have no leader, while they have one, and without
  // calls.
  private static final long HELLO_SEEKING_MS = 100;
  private static final long HELLO_BUSY_MS = 500;
  private static final long HELLO_IDLE_MS = 10_000;

  // A node that sends nothing for this long after a hello is lost; sooner if another node leads.
  private static final long SILENCE_MS = 3_000;
  private static final long FOLLOWER_SILENCE_MS = 1_000;

  /**
   * How long a node is not accepted as the leader after its answer has suggested that it is not.
   */
  private static final long SUSPECT_MS = 1_000;

  /** A missing leader is logged after this time. Most elections take less. */
  private static final long LEADERLESS_MS = 2_000;

  /**
   * A connection with a replaced token stays open this long for its pending answers. Closing it at
   * once would put its writes in doubt.
   */
  private static final long DRAIN_MS = 100;

  private static final long MIN_RECONNECT_MS = 50;
  private static final long MAX_RECONNECT_MS = 2_000;

  final Calls calls;
  private final EventLoop loop;
  private final Settings settings;
  private final List<Node> nodes = new ArrayList<>();
  private final ClusterId id;
  private List<String> members = List.of(); // From the last hello that named a leader.
  private Node leader;

  /** The highest epoch of any node. */
  private volatile long epoch;

  private Fault lastLoss = Fault.unreachable("The call timed out before a node was reached.");
  private long leaderlessSince = Clock.NEVER;
  private boolean loggedOutage;
  private boolean loggedNoLeader;

  Cluster(EventLoop loop, Settings settings) {
    this.loop = loop;
    this.settings = settings;
    id = new ClusterId(settings.cluster());
    calls = new Calls(loop, this, settings);
    settings.endpoints().forEach(address -> nodes.add(new Node(address, true)));
    Collections.shuffle(nodes); // Spreads the local reads of many clients over the nodes.
  }

  /**
   * Does everything that is due, and writes the requests of each node together. Returns when to run
   * again.
   */
  long run(long now) {
    calls.run(now);
    long due = id.due(now);
    for (Node node : List.copyOf(nodes)) {
      if (node.connection != null && flush(node, now)) {
        due = now;
      }
      due = Math.min(due, check(node, now));
    }
    return Math.min(due, calls.due());
  }

  /** Returns the highest epoch of any node. Any thread may call this method. */
  long epoch() {
    return epoch;
  }

  void close() {
    calls.abandonAll(Fault.closed());
    nodes.stream().filter(node -> node.connection != null).forEach(Node::disconnect);
  }

  /** Returns the node for a destination, or null if its calls have to wait. */
  Node choose(String destination, long now) {
    Node node = chooseNode(destination, now);
    return node != null && id.settle(now) ? node : null;
  }

  /** Returns why the calls for a destination must fail at once, or null. */
  String rejection(String destination) {
    boolean isAny = destination.equals(LEADER) || destination.equals(ANY);
    return id.rejection(
        nodes.stream().filter(n -> isAny || n.address.equals(destination)).toList());
  }

  private Node chooseNode(String destination, long now) {
    if (destination.equals(LEADER)) {
      if (leader != null && (leader.isReady || leader.failures == 0)) {
        return leader.isReady ? leader : null;
      }
    } else if (!destination.equals(ANY)) {
      Node node = find(destination);
      return node != null && node.isReady ? node : null;
    }
    Node fallback = null;
    for (Node node : nodes) {
      if (node.isReady && node.knowsLeader && now >= node.suspectUntil) {
        return node;
      }
      if (node.isReady && fallback == null) {
        fallback = node;
      }
    }
    return fallback;
  }

  /** Replaces the connections that have another token. */
  void useToken(String token, long now) {
    for (Node node : nodes) {
      if (node.connection != null && !token.equals(node.connection.token())) {
        node.closeAt = Math.min(node.closeAt, now + DRAIN_MS);
      }
    }
  }

  /** Returns why a call that has no error of its own got no answer. */
  Fault trouble() {
    if (nodes.stream().anyMatch(node -> node.isReady)) {
      return Fault.timeout();
    }
    return nodes.stream()
        .map(node -> node.otherCluster)
        .filter(Objects::nonNull)
        .findFirst()
        .map(Fault::protocol)
        .orElse(lastLoss);
  }

  /**
   * Reports whether to trust an answer that a position is lost. A node of an older epoch gives this
   * answer too, so the client must have tried all addresses, and a node must name a leader.
   */
  boolean knowsEpoch() {
    return nodes.stream().anyMatch(node -> node.knowsLeader)
        && nodes.stream().allMatch(node -> node.isReady || node.failures > 0);
  }

  /**
   * Notes the address, which may be null, that a node gives for the leader. Returns whether a
   * leader is known.
   */
  boolean learnLeader(String address, long now) {
    Node node = address == null ? null : find(address);
    if (node != null && now >= node.suspectUntil) {
      leader = node;
    }
    return leader != null;
  }

  /**
   * Returns the node with an address, and adds it if necessary. Returns null if there are too many.
   */
  private Node find(String address) {
    Node unused = null;
    for (Node node : nodes) {
      if (node.address.equals(address)) {
        return node;
      }
      if (unused == null && !node.isConfigured && node.connection == null && node != leader) {
        unused = node;
      }
    }
    if (nodes.size() >= MAX_NODES && !nodes.remove(unused)) {
      return null;
    }
    Node node = new Node(address, false);
    nodes.add(node);
    return node;
  }

  /**
   * Connects, sends hello, or closes a connection that does not respond. Returns when to check
   * again.
   */
  private long check(Node node, long now) {
    if (now >= node.closeAt) {
      lose(node, "the token was rotated", now);
      return now;
    }
    if (node.connection == null) {
      if (now < node.connectAt) {
        return node.connectAt;
      }
      node.askedAt = now;
      node.connection = loop.dial(node);
    }
    long due;
    if (!node.isReady) {
      due = node.askedAt + settings.connectTimeout().toMillis();
    } else if (node.helloId != 0) {
      due =
          Math.max(node.heardAt, node.askedAt)
              + (leader == null || leader == node ? SILENCE_MS : FOLLOWER_SILENCE_MS);
    } else {
      due =
          node.askedAt
              + (calls.isEmpty()
                  ? HELLO_IDLE_MS
                  : leader == null ? HELLO_SEEKING_MS : HELLO_BUSY_MS);
      if (now >= due) {
        node.sendHello(settings.name(), null, now);
        return now;
      }
    }
    due = Math.min(due, node.answerDue(now));
    if (now >= due) {
      lose(node, "the node did not respond in time", now);
      return now;
    }
    return Math.min(due, node.closeAt);
  }

  /** Writes the output of a node. Returns whether that has made room for further calls. */
  private boolean flush(Node node, long now) {
    boolean wasFull = !node.hasRoom();
    try {
      node.connection.flush();
      return wasFull && node.hasRoom();
    } catch (IOException e) {
      lose(node, e, now);
      return false;
    }
  }

  /** Starts to use a connection whose socket is connected. */
  void connected(Node node, Selector selector, long now) {
    try {
      node.connection.register(selector);
      node.heardAt = now;
      node.sendHello(settings.name(), node.connection.token(), now);
    } catch (IOException | BadRequestException e) {
      lose(node, e, now);
    }
  }

  /** Handles the answers that have arrived from a node. */
  void receive(Node node, long now) {
    Connection connection = node.connection;
    node.heardAt = now;
    try {
      connection.read();
      for (Object message : connection.messages()) {
        if (node.connection == connection) {
          handle(node, (List<?>) message, now);
        }
      }
    } catch (IOException e) {
      lose(node, e, now);
    } catch (RuntimeException e) {
      // A malformed answer fails in a cast or a lookup. Its copy then counts as unanswered.
      lose(
          node,
          Fault.protocol(
              node.address + " is not a node of this cluster: " + Connection.describe(e) + "."),
          now);
    }
  }

  private void handle(Node node, List<?> message, long now) {
    if (message.get(0).equals(2L)) {
      return; // A notification. This client requests none.
    }
    require(message.get(0).equals(1L) && message.size() == 4, "it sent an invalid message");
    int msgid = Math.toIntExact((Long) message.get(1));
    Fault error = message.get(2) == null ? null : node.connection.explain(Fault.of(message.get(2)));
    Fields result = Fields.of(message.get(3));
    if (msgid != 0 && msgid == node.helloId) {
      if (error == null) {
        greeted(node, result, now);
      } else {
        helloRefused(node, error, now);
      }
      return;
    }
    Node.Copy copy = node.copies.get(msgid);
    require(
        copy != null,
        error == null ? "it responded to a request that was never sent" : error.message());
    Call<?> call = copy.call;
    List<Fault> faults =
        error != null
            ? List.of(error)
            : call != null && call.isIndependentBatch ? call.mergeResults(result) : List.of();
    node.copies.remove(msgid);
    if (error != null && error.suggestsLostLeadership()) {
      node.suspectUntil = now + SUSPECT_MS;
      leader = leader == node ? null : leader;
    }
    if (call != null) {
      calls.answered(call, result, error, faults, now);
    }
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalStateException(problem);
    }
  }

  private void helloRefused(Node node, Fault error, long now) {
    if ("tls".equals(error.details().get("needs"))) {
      lose(node, new SSLException("the node requires TLS; set caFile or QUORDER_CA_FILE"), now);
      return;
    }
    require(node.helloHasToken, "it has rejected hello: " + error.message());
    // Without the token, the node refuses each call with the reason, which is clearer than a lost
    // connection.
    node.sendHello(settings.name(), null, now);
  }

  private void greeted(Node node, Fields hello, long now) {
    require(hello.integer("protocol") == 1, "it does not support version 1 of the protocol");
    node.otherCluster = id.check(node, hello, nodes, now);
    if (node.otherCluster != null) {
      lose(node, Fault.protocol(node.otherCluster), now);
      return;
    }
    node.epoch = hello.integer("epoch");
    node.epochAskedAt = node.askedAt;
    require(
        node.epoch >= epoch, "it has the data from before the cluster was restored or recovered");
    epoch = node.epoch;
    for (Node other : nodes) {
      if (other.isReady && other.epoch < epoch) {
        lose(other, "another node has a newer epoch", now);
      }
    }
    node.helloId = 0;
    node.isReady = true;
    node.isUnreachable = false;
    node.failures = 0;
    node.firstIp = null;
    if (loggedOutage) {
      loggedOutage = false;
      LOG.log(Level.INFO, "{0} responds.", node.address);
    }
    String named = hello.string("leader");
    node.knowsLeader = named != null;
    leader = leader == node && named == null ? null : leader;
    learnLeader(named, now);
    logLeadership(named, now);
    // A node without a leader may have missed changes of the members.
    if (named != null && !hello.strings("members").isEmpty()) {
      members = hello.strings("members");
    }
    // The known nodes may be cut off, or an endpoint may have left the cluster. Try all members.
    if (loggedNoLeader || nodes.stream().anyMatch(one -> one.isConfigured && one.failures > 0)) {
      hello.strings("members").forEach(this::find);
    }
  }

  private void logLeadership(String named, long now) {
    leaderlessSince =
        named != null || calls.isEmpty() ? Clock.NEVER : Math.min(leaderlessSince, now);
    if (named != null && loggedNoLeader) {
      loggedNoLeader = false;
      LOG.log(Level.INFO, "{0} leads.", named);
    } else if (now - leaderlessSince >= LEADERLESS_MS && !loggedNoLeader) {
      loggedNoLeader = true;
      LOG.log(
          Level.WARNING, "No node knows a leader; calls that need one wait until their deadline.");
    }
  }

  void lose(Node node, Exception error, long now) {
    String message = node.address + ": " + Connection.describe(error) + ".";
    boolean isSecurity =
        error instanceof SSLException
            || error instanceof GeneralSecurityException
            || error instanceof FileSystemException;
    lose(node, isSecurity ? Fault.security(message) : Fault.unreachable(message), now);
  }

  private void lose(Node node, String reason, long now) {
    lose(node, Fault.unreachable(node.address + ": " + reason + "."), now);
  }

  private void lose(Node node, Fault reason, long now) {
    long written = node.connection.written();
    node.isUnreachable = !node.isReady;
    node.connectAt = now + Clock.backoff(node.failures++, MIN_RECONNECT_MS, MAX_RECONNECT_MS);
    node.otherCluster = reason.message().equals(node.otherCluster) ? node.otherCluster : null;
    lastLoss = reason;
    leader = leader == node ? null : leader;
    for (Node.Copy copy : node.disconnect()) {
      if (copy.call != null) {
        calls.lost(copy.call, copy.end <= written, reason, now);
      }
    }
    if (nodes.stream().allMatch(one -> one.isUnreachable)) {
      members.forEach(this::find); // All nodes that the client has used may have left the cluster.
      members = List.of();
    }
    if (!loggedOutage && nodes.stream().allMatch(one -> one.isUnreachable)) {
      loggedOutage = true;
      LOG.log(
          Level.WARNING,
          "No node responds; calls wait until their deadline. The last error: {0}",
          reason.message());
    }
  }
}
