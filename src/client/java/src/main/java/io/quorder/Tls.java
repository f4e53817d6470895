package io.quorder;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;

/** TLS on a non-blocking socket. The handshake advances as a side effect of reading and writing. */
final class Tls {
  /** The number of records that one system call can carry. */
  private static final int RECORDS = 4;

  private final SocketChannel channel;
  private final SSLEngine engine;
  private final ByteBuffer incoming;
  private final ByteBuffer outgoing;

  Tls(SocketChannel channel, SSLEngine engine) throws SSLException {
    this.channel = channel;
    this.engine = engine;
    incoming = ByteBuffer.allocate(RECORDS * engine.getSession().getPacketBufferSize());
    outgoing = ByteBuffer.allocate(incoming.capacity());
    engine.beginHandshake();
  }

  /** Returns the buffer, or a larger copy if it has no room for this many bytes. */
  static ByteBuffer withRoom(ByteBuffer buffer, int bytes) {
    return buffer.remaining() >= bytes
        ? buffer
        : ByteBuffer.allocate(Math.max(2 * buffer.capacity(), buffer.position() + bytes))
            .put(buffer.flip());
  }

  /** Encrypts and sends as much as possible. Returns false if the socket is full. */
  boolean write(ByteBuffer plain) throws IOException {
    while (true) {
      SSLEngineResult result;
      do {
        result = advance(engine.wrap(plain, outgoing));
      } while (result.bytesProduced() > 0);
      if (outgoing.position() == 0) {
        return true;
      }
      channel.write(outgoing.flip());
      if (outgoing.compact().position() > 0) {
        return false;
      }
    }
  }

  /**
   * Reads once, and appends all complete records to {@code plain}. Returns that buffer or a larger
   * copy.
   */
  ByteBuffer read(ByteBuffer plain) throws IOException {
    if (engine.isInboundDone() || channel.read(incoming) < 0) {
      throw new EOFException("the node closed the connection");
    }
    ByteBuffer target = plain;
    incoming.flip();
    // After the node has closed the session, the answers before that are still delivered.
    while (incoming.hasRemaining() && !engine.isInboundDone()) {
      target = withRoom(target, engine.getSession().getApplicationBufferSize());
      SSLEngineResult result = engine.unwrap(incoming, target);
      runTasks();
      if (engine.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NEED_WRAP
          && !engine.isInboundDone()) {
        if (!write(ByteBuffer.allocate(0))) {
          break;
        }
      } else if (result.bytesConsumed() == 0) {
        break;
      }
    }
    incoming.compact();
    return target;
  }

  private SSLEngineResult advance(SSLEngineResult result) throws EOFException {
    if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
      throw new EOFException("the node closed the connection");
    }
    runTasks();
    return result;
  }

  private void runTasks() {
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }
}
