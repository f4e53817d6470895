package quorder

import "quorder.example/quorder/internal/codec"

// Attributes are the data of an order.
//
// In a command, a value is a string, bool, integer, float, [time.Time], [time.Duration], a type
// with MarshalJSON or MarshalText, or a slice, map, struct or pointer of these. nil removes the
// attribute. Times and durations are stored as microseconds, but a duration under a key that ends in
// "_ms" as milliseconds.
//
// In a result, a value is a string, bool, int64, float64, []any or map[string]any. [Attribute] and
// [Attributes.Decode] convert these to the types above.
type Attributes map[string]any

// Attribute returns an attribute as a T, such as int, [time.Time], []string or map[string]int64.
// It returns false if the attribute is missing, is nil or does not fit into T.
func Attribute[T any](attributes Attributes, name string) (T, bool) {
	if value := attributes[name]; value != nil {
		if same, ok := value.(T); ok {
			return same, true
		}
		var converted T
		if codec.ConvertAttribute(name, value, &converted) == nil {
			return converted, true
		}
	}
	var zero T
	return zero, false
}

// Decode stores the attributes in the struct that into points to. Fields are matched by their
// msgpack or json tag. Attributes without a field are ignored.
func (a Attributes) Decode(into any) error { return codec.ConvertAttribute("", a, into) }
