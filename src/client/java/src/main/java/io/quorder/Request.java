package io.quorder;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.msgpack.core.MessageBufferPacker;
import org.msgpack.core.MessagePackException;
import org.msgpack.core.MessageUnpacker;

/**
 * An encoded request. It is encoded once, so all copies have the same content even if the program
 * changes the maps that it has passed.
 */
final class Request {
  /** The limit of the protocol for a message. */
  static final int MAX_BYTES = 1 << 20;

  private static final byte[] TIMEOUT_KEY = key("timeout_ms");
  private static final byte[] WAIT_KEY = key("wait_ms");
  private static final byte UINT32 = (byte) 0xce;

  /** The bytes of a copy in addition to the body: type, msgid, and the two times. */
  private static final int FRAME_BYTES = 7 + TIMEOUT_KEY.length + 5 + WAIT_KEY.length + 5;

  private static final ThreadLocal<MessageBufferPacker> PACKER =
      ThreadLocal.withInitial(Codec::packer);

  /**
   * The method and the parameters. The header of the map also counts the times, which each copy
   * appends.
   */
  private final byte[] body;

  private final boolean waits;

  final String method;

  /** Encodes a command. Throws BadRequestException if that is impossible. */
  Request(Command command) {
    method = command.method;
    waits = command.waitMillis() > 0;
    MessageBufferPacker out = PACKER.get();
    String key = "params";
    try {
      out.packString(command.method).packArrayHeader(1).packMapHeader(command.params.size() + 1);
      for (Map.Entry<String, Object> param : command.params.entrySet()) {
        key = param.getKey();
        if (!(waits && key.equals("wait_ms"))) {
          Codec.pack(out.packString(key), param.getValue(), 0);
        }
      }
      body = out.toByteArray();
    } catch (IOException | IllegalArgumentException | ArithmeticException e) {
      throw Fault.badRequest(key, "Invalid `" + key + "`: " + e.getMessage() + ".").toException();
    } finally {
      out.clear();
    }
    if (size() > MAX_BYTES) {
      throw Fault.badRequest("message", "The message must be at most " + MAX_BYTES + " bytes.")
          .toException();
    }
  }

  private static byte[] key(String name) {
    return ByteBuffer.allocate(1 + name.length())
        .put((byte) (0xa0 | name.length()))
        .put(name.getBytes(StandardCharsets.US_ASCII))
        .array();
  }

  /** Returns the most bytes that a copy needs. */
  int size() {
    return body.length + FRAME_BYTES;
  }

  /** Appends one copy: {@code [0, msgid, method, [params]]}. */
  void writeCopy(ByteBuffer out, int msgid, long timeoutMillis, long waitMillis) {
    out.put((byte) 0x94).put((byte) 0).put(UINT32).putInt(msgid).put(body);
    out.put(TIMEOUT_KEY).put(UINT32).putInt((int) timeoutMillis);
    if (waits) {
      out.put(WAIT_KEY).put(UINT32).putInt((int) Math.min(waitMillis, Integer.MAX_VALUE));
    }
  }

  /** Decodes the parameters, for the message of an error. */
  Map<String, Object> params() {
    ByteBuffer copy = ByteBuffer.allocate(size());
    writeCopy(copy, 0, 0, 0);
    try (MessageUnpacker in = Codec.unpacker(copy.array(), copy.position())) {
      List<?> message = (List<?>) Codec.unpack(in, 0);
      return Fields.of(((List<?>) message.get(3)).get(0)).values();
    } catch (IOException | MessagePackException e) {
      return Map.of(); // For example, a key is not a string.
    }
  }
}
