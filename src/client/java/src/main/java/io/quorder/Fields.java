package io.quorder;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Reads the keys of a decoded map. A missing key gives null, 0, false or an empty collection. */
record Fields(Map<String, Object> values) {
  @SuppressWarnings("unchecked")
  static Fields of(Object map) {
    return new Fields(map == null ? Map.of() : (Map<String, Object>) map);
  }

  Object get(String key) {
    return values.get(key);
  }

  boolean isNil(String key) {
    return get(key) == null;
  }

  String string(String key) {
    return (String) get(key);
  }

  long integer(String key) {
    return get(key) == null ? 0 : ((Number) get(key)).longValue();
  }

  boolean bool(String key) {
    return Boolean.TRUE.equals(get(key));
  }

  Instant time(String key) {
    return get(key) == null ? null : Times.toInstant(integer(key));
  }

  Duration duration(String key) {
    return Duration.ofMillis(integer(key));
  }

  Map<String, Object> map(String key) {
    return of(get(key)).values;
  }

  @SuppressWarnings("unchecked")
  <T> Map<String, T> mapOf(String key) {
    return (Map<String, T>) map(key);
  }

  List<?> list(String key) {
    return get(key) == null ? List.of() : (List<?>) get(key);
  }

  List<String> strings(String key) {
    return list(key).stream().map(String.class::cast).toList();
  }

  List<Long> integers(String key) {
    return list(key).stream().map(Long.class::cast).toList();
  }

  List<Instant> times(String key) {
    return integers(key).stream().map(Times::toInstant).toList();
  }

  List<Duration> durations(String key) {
    return integers(key).stream().map(Duration::ofMillis).toList();
  }

  List<Map<String, Object>> maps(String key) {
    return objects(key, Fields::values);
  }

  <T> T object(String key, Function<Fields, T> convert) {
    return get(key) == null ? null : convert.apply(of(get(key)));
  }

  <T> List<T> objects(String key, Function<Fields, T> convert) {
    return list(key).stream().map(one -> one == null ? null : convert.apply(of(one))).toList();
  }

  /** Reads a map from kinds of resources to maps from their names to objects. */
  <T> Map<String, Map<String, T>> objectsByKind(String key, Function<Fields, T> convert) {
    Map<String, Map<String, T>> kinds = new LinkedHashMap<>();
    for (Map.Entry<String, Object> kind : map(key).entrySet()) {
      Map<String, T> names = new LinkedHashMap<>();
      of(kind.getValue()).values.forEach((name, one) -> names.put(name, convert.apply(of(one))));
      kinds.put(kind.getKey(), names);
    }
    return kinds;
  }
}
