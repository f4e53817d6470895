package io.quorder;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.SSLEngine;
import org.msgpack.core.MessageInsufficientBufferException;
import org.msgpack.core.MessagePackException;
import org.msgpack.core.MessageUnpacker;

/**
 * A socket with its buffers. A helper thread runs {@link #dial}; the I/O thread runs everything
 * else.
 */
final class Connection {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_INPUT_BYTES = 4 * Request.MAX_BYTES;

  final Node node;
  private final Security security;
  private SocketChannel channel;
  private boolean isAborted;
  private volatile String token;
  private Tls tls;
  private SelectionKey key;
  private ByteBuffer input = ByteBuffer.allocate(BUFFER_BYTES);
  private ByteBuffer output = ByteBuffer.allocate(BUFFER_BYTES);
  private long appended;

  Connection(Node node, Security security) {
    this.node = node;
    this.security = security;
  }

  static String describe(Exception error) {
    if (error instanceof NoSuchFileException) {
      return error.getMessage() + " does not exist";
    }
    if (error instanceof AccessDeniedException) {
      return "no permission to read " + error.getMessage();
    }
    return error.getMessage() == null ? error.toString() : error.getMessage();
  }

  /**
   * Reads the credentials, resolves the name, and connects to the first address that accepts.
   * Blocks.
   */
  void dial(long timeoutMillis) throws IOException, GeneralSecurityException {
    InetSocketAddress target = Settings.parseAddress(node.address);
    token = security.readToken();
    SSLEngine engine = security.newEngine(target.getHostString(), target.getPort());
    InetAddress[] addresses = InetAddress.getAllByName(target.getHostString());
    takeTurns(addresses);
    int share = Math.clamp(timeoutMillis / addresses.length, 1, Integer.MAX_VALUE);
    IOException failure = null;
    for (InetAddress address : addresses) {
      SocketChannel socket = open();
      try {
        connect(socket, new InetSocketAddress(address, target.getPort()), share);
        tls = engine == null ? null : new Tls(socket, engine);
        return;
      } catch (IOException e) {
        failure = e;
        socket.close();
      }
    }
    throw failure;
  }

  /**
   * After a failed attempt, moves the next address in sorted order to the front. Otherwise an
   * address that accepts connections but hangs would hide the others.
   */
  private void takeTurns(InetAddress[] addresses) {
    String last = node.firstIp;
    if (last != null) {
      Comparator<String> hadTurn = Comparator.comparing(ip -> ip.compareTo(last) <= 0);
      Comparator<String> order = hadTurn.thenComparing(Comparator.naturalOrder());
      Arrays.sort(addresses, Comparator.comparing(InetAddress::getHostAddress, order));
    }
    node.firstIp = addresses[0].getHostAddress();
  }

  private synchronized SocketChannel open() throws IOException {
    if (isAborted) {
      throw new ConnectException("the attempt was cancelled");
    }
    channel = SocketChannel.open();
    return channel;
  }

  private static void connect(SocketChannel socket, InetSocketAddress address, int timeoutMillis)
      throws IOException {
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    // Closing sends a reset and drops unsent bytes, so that they cannot arrive late.
    socket.setOption(StandardSocketOptions.SO_LINGER, 0);
    // The kernel may choose the port of a stopped local node as the local port. The node must be
    // able to start again.
    socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
    socket.socket().connect(address, timeoutMillis);
    if (socket.getLocalAddress().equals(socket.getRemoteAddress())) {
      throw new ConnectException("Connection refused");
    }
    socket.configureBlocking(false);
  }

  void register(Selector selector) throws IOException {
    key = channel.register(selector, SelectionKey.OP_READ, this);
  }

  String token() {
    return token;
  }

  /** Names an empty token file as the reason for a missing authorization. */
  Fault explain(Fault fault) {
    return token == null && security.tokenFile() != null && fault.is("unauthorized")
        ? fault.withMessage("The token file " + security.tokenFile() + " is empty.")
        : fault;
  }

  /** Adds a copy to the output, and returns the position at which it ends. */
  long append(Request request, int msgid, long timeoutMillis, long waitMillis) {
    output = Tls.withRoom(output, request.size());
    int start = output.position();
    request.writeCopy(output, msgid, timeoutMillis, waitMillis);
    appended += output.position() - start;
    return appended;
  }

  int unwritten() {
    return output.position();
  }

  /** Returns the number of bytes that may have reached the node. */
  long written() {
    return appended - unwritten();
  }

  /** Writes as much as the socket accepts. */
  void flush() throws IOException {
    if (key == null || (tls == null && unwritten() == 0)) {
      return;
    }
    boolean blocked;
    output.flip();
    try {
      if (tls == null) {
        channel.write(output);
      }
      blocked = tls == null ? output.hasRemaining() : !tls.write(output);
    } finally {
      output.compact();
    }
    int wanted = blocked ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_READ;
    if (key.interestOps() != wanted) {
      key.interestOps(wanted).selector().wakeup(); // A selection in progress ignores the change.
    }
  }

  /** Reads from the socket once. */
  void read() throws IOException {
    if (input.position() > MAX_INPUT_BYTES) {
      throw new MessagePackException("a message is too large");
    }
    if (tls != null) {
      input = tls.read(input);
      return;
    }
    input = Tls.withRoom(input, BUFFER_BYTES / 4);
    if (channel.read(input) < 0) {
      throw new EOFException("the node closed the connection");
    }
  }

  /** Removes the complete messages from the input, and returns them. */
  List<Object> messages() throws IOException {
    List<Object> messages = new ArrayList<>();
    int used = 0;
    try (MessageUnpacker in = Codec.unpacker(input.array(), input.position())) {
      while (in.hasNext()) {
        messages.add(Codec.unpack(in, 0));
        used = (int) in.getTotalReadBytes();
      }
    } catch (MessageInsufficientBufferException e) {
      // The rest of the last message has not arrived yet.
    }
    input.flip().position(used).compact();
    return messages;
  }

  synchronized void abort() {
    isAborted = true;
    try {
      if (channel != null) {
        channel.close();
      }
      if (key != null) {
        key.selector().wakeup(); // A registered socket closes only in the next selection.
      }
    } catch (IOException e) {
      // The descriptor is released even if closing reports an error.
    }
  }
}
