package io.quorder;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.msgpack.core.MessageBufferPacker;
import org.msgpack.core.MessageFormat;
import org.msgpack.core.MessagePack;
import org.msgpack.core.MessagePackException;
import org.msgpack.core.MessagePacker;
import org.msgpack.core.MessageUnpacker;

/** Converts between MessagePack and Java's values. */
final class Codec {
  /** Deeper than any valid value. The limit also stops a collection that contains itself. */
  private static final int MAX_DEPTH = 64;

  /** A header can claim any size, so larger collections grow as their elements arrive. */
  private static final int MAX_PREALLOCATED = 1024;

  // With this property, msgpack-core uses ByteBuffer instead of Unsafe, about which Java warns. The
  // library reads it once, for its first buffer, so only this class may create packers and
  // unpackers.
  static {
    System.getProperties().putIfAbsent("msgpack.universal-buffer", "true");
  }

  private static final MessagePack.UnpackerConfig UNPACKER =
      new MessagePack.UnpackerConfig()
          .withStringSizeLimit(Request.MAX_BYTES)
          .withStringDecoderBufferSize(256);

  private Codec() {}

  static MessageBufferPacker packer() {
    return new MessagePack.PackerConfig().withBufferSize(1024).newBufferPacker();
  }

  static MessageUnpacker unpacker(byte[] bytes, int length) {
    return UNPACKER.newUnpacker(bytes, 0, length);
  }

  /** Encodes a value. Throws IllegalArgumentException if it would lose its meaning. */
  static void pack(MessagePacker out, Object value, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw new IllegalArgumentException("lists and maps are nested too deeply");
    }
    switch (value) {
      case null -> out.packNil();
      case String string -> out.packString(requireUnicode(string));
      case Long _, Integer _, Short _, Byte _ -> out.packLong(((Number) value).longValue());
      case Boolean bool -> out.packBoolean(bool);
      case Double _, Float _ -> {
        double number = ((Number) value).doubleValue();
        if (!Double.isFinite(number)) {
          throw new IllegalArgumentException("cannot send " + number + "; use a finite number");
        }
        out.packDouble(number);
      }
      case NamedValue named -> out.packString(requireUnicode(named.value()));
      case Map<?, ?> map -> packMap(out, map, depth);
      case Collection<?> list -> {
        out.packArrayHeader(list.size());
        for (Object element : list) {
          pack(out, element, depth + 1);
        }
      }
      case Instant time -> out.packLong(Times.toMicros(time));
      case Enum<?> constant -> out.packString(constant.name());
      case BigInteger integer when integer.bitLength() <= Long.SIZE -> out.packBigInteger(integer);
      case BigInteger _ ->
          throw new IllegalArgumentException("the integer is too large; use a String");
      case byte[] bytes -> out.packBinaryHeader(bytes.length).writePayload(bytes);
      default ->
          throw new IllegalArgumentException(
              "cannot send a " + value.getClass().getTypeName() + "; " + remedy(value));
    }
  }

  private static void packMap(MessagePacker out, Map<?, ?> map, int depth) throws IOException {
    out.packMapHeader(map.size());
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      Object key = entry.getKey();
      try {
        if (!(key instanceof String
            || key instanceof Enum
            || key instanceof NamedValue
            || key instanceof byte[])) {
          throw new IllegalArgumentException("the key is not a String; convert it to one");
        }
        pack(out, key, depth + 1);
        pack(out, entry.getValue(), depth + 1);
      } catch (IllegalArgumentException | ArithmeticException e) {
        throw new IllegalArgumentException("`" + key + "`: " + e.getMessage(), e);
      }
    }
  }

  private static String remedy(Object value) {
    return switch (value) {
      case Number _ -> "use a Long, such as an amount in cents, or a String";
      // Only the program knows the unit of an integer.
      case Duration _ -> "use a Long in the intended unit; rules count in microseconds";
      case Temporal _, Date _ -> "convert it to an Instant or a String";
      default -> "use String, Long, Double, Boolean, Instant, List, Map or NamedValue";
    };
  }

  /** Java encodes half of a surrogate pair as "?", which would make different ids equal. */
  private static String requireUnicode(String string) {
    for (int i = 0; i < string.length(); i++) {
      if (Character.isSurrogate(string.charAt(i))) {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(string)) {
          throw new IllegalArgumentException("a string has an unpaired surrogate");
        }
        break;
      }
    }
    return string;
  }

  /** Decodes a value. Lists and maps are unmodifiable. */
  static Object unpack(MessageUnpacker in, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw new MessagePackException("lists and maps are nested too deeply");
    }
    MessageFormat format = in.getNextFormat();
    return switch (format.getValueType()) {
      case STRING -> in.unpackString();
      case INTEGER ->
          format == MessageFormat.UINT64 ? narrow(in.unpackBigInteger()) : in.unpackLong();
      case BOOLEAN -> in.unpackBoolean();
      case FLOAT -> in.unpackDouble();
      case MAP -> unpackMap(in, depth);
      case ARRAY -> unpackList(in, depth);
      case BINARY -> unpackBytes(in);
      case NIL -> {
        in.unpackNil();
        yield null;
      }
      case EXTENSION -> throw new MessagePackException("unexpected extension type");
    };
  }

  private static Object narrow(BigInteger integer) {
    return integer.bitLength() < Long.SIZE ? (Object) integer.longValue() : integer;
  }

  private static byte[] unpackBytes(MessageUnpacker in) throws IOException {
    int size = in.unpackBinaryHeader();
    if (size > Request.MAX_BYTES) {
      throw new MessagePackException("a value is too large");
    }
    return in.readPayload(size);
  }

  private static Map<String, Object> unpackMap(MessageUnpacker in, int depth) throws IOException {
    int size = in.unpackMapHeader();
    Map<String, Object> map = LinkedHashMap.newLinkedHashMap(Math.min(size, MAX_PREALLOCATED));
    for (int i = 0; i < size; i++) {
      map.put(in.unpackString(), unpack(in, depth + 1));
    }
    return Collections.unmodifiableMap(map);
  }

  private static List<Object> unpackList(MessageUnpacker in, int depth) throws IOException {
    int size = in.unpackArrayHeader();
    List<Object> list = new ArrayList<>(Math.min(size, MAX_PREALLOCATED));
    for (int i = 0; i < size; i++) {
      list.add(unpack(in, depth + 1));
    }
    return Collections.unmodifiableList(list);
  }
}
