package codec

import (
	"bytes"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/vmihailenco/msgpack/v5"
	"github.com/vmihailenco/msgpack/v5/msgpcode"
)

// An Encoder appends values to a buffer. Writing to the buffer cannot fail, so only methods that
// accept arbitrary values return an error.
type Encoder struct {
	buf bytes.Buffer
	mp  *msgpack.Encoder
}

var encoders = sync.Pool{New: func() any {
	e := new(Encoder)
	e.mp = msgpack.NewEncoder(&e.buf)
	return e
}}

// NewEncoder returns an empty encoder from a pool.
func NewEncoder() *Encoder { return encoders.Get().(*Encoder) }

// Release returns e to the pool, which invalidates the result of Bytes.
func (e *Encoder) Release() {
	e.buf.Reset()
	encoders.Put(e)
}

// Bytes returns everything that has been encoded.
func (e *Encoder) Bytes() []byte { return e.buf.Bytes() }

// String appends a string.
func (e *Encoder) String(s string) { _ = e.mp.EncodeString(s) }

// List appends the header of a list of n values.
func (e *Encoder) List(n int) { _ = e.mp.EncodeArrayLen(n) }

// Map appends the header of a map of n pairs.
func (e *Encoder) Map(n int) { _ = e.mp.EncodeMapLen(n) }

// Value appends the value of a parameter. A nil map or slice is an empty one.
func (e *Encoder) Value(key string, v any) error {
	return e.value(reflect.ValueOf(v), inMessage.under(key))
}

// Convert stores from in the value that into points to, as if a node had returned it.
func Convert(from, into any) error { return convert(from, into, inMessage) }

// ConvertAttribute is like Convert, for the value of an attribute. Without a name, it converts a
// map of attributes.
func ConvertAttribute(name string, from, into any) error {
	return convert(from, into, inAttributes.under(name))
}

func convert(from, into any, at place) error {
	e := NewEncoder()
	defer e.Release()
	if err := e.value(reflect.ValueOf(from), at); err != nil {
		return err
	}
	return unmarshal(e.Bytes(), into, at)
}

func (e *Encoder) value(v reflect.Value, at place) error {
	switch kind := v.Kind(); {
	case at.depth > depthMax:
		return errDepth
	case kind == reflect.Invalid:
		return e.mp.EncodeNil()
	case kind == reflect.Pointer || kind == reflect.Interface:
		return e.value(v.Elem(), at.inside())
	case layoutOf(v.Type()).writesItself():
		return e.ownForm(v, at)
	case v.Type() == numberType:
		return e.number(v.String())
	case kind == reflect.String:
		return e.mp.EncodeString(v.String())
	case kind == reflect.Bool:
		return e.mp.EncodeBool(v.Bool())
	case v.Type() == durationType:
		return e.mp.EncodeInt(v.Int() / int64(at.unit))
	case v.CanInt():
		return e.mp.EncodeInt(v.Int())
	case v.CanUint():
		return e.mp.EncodeUint(v.Uint())
	case v.CanFloat():
		return e.mp.EncodeFloat64(v.Float())
	case v.Type() == timeType:
		return e.time(v.Interface().(time.Time))
	case v.Type() == rawType:
		e.buf.Write(v.Bytes())
		return nil
	case isBytes(v.Type()):
		return e.mp.EncodeBytes(v.Bytes())
	case kind == reflect.Slice || kind == reflect.Array:
		return e.list(v, at.inside())
	case kind == reflect.Map:
		return e.pairs(v, at)
	case kind == reflect.Struct:
		return e.fields(v, at)
	}
	return fmt.Errorf("cannot send a value of type %s; convert it to a string or a number", v.Type())
}

// isBytes reports whether t is a slice of bytes, as opposed to one of small enums.
func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8 && !layoutOf(t.Elem()).writesItself()
}

func (e *Encoder) time(t time.Time) error {
	if time.UnixMicro(t.UnixMicro()).Unix() != t.Unix() {
		return fmt.Errorf("the year %d is out of range; use a time within 290,000 years of 1970", t.Year())
	}
	return e.mp.EncodeInt(t.UnixMicro())
}

func (e *Encoder) list(v reflect.Value, at place) error {
	e.List(v.Len())
	for i := range v.Len() {
		if err := e.value(v.Index(i), at); err != nil {
			return err
		}
	}
	return nil
}

func (e *Encoder) pairs(v reflect.Value, at place) error {
	e.Map(v.Len())
	for pair := v.MapRange(); pair.Next(); {
		key, begin := pair.Key(), e.buf.Len()
		if err := e.value(key, at); err != nil {
			return err
		}
		if !msgpcode.IsString(e.Bytes()[begin]) {
			return fmt.Errorf("the keys of %s are not strings; convert them", v.Type())
		}
		if err := e.value(pair.Value(), at.under(key.String())); err != nil {
			return fmt.Errorf("%v: %w", key, err)
		}
	}
	return nil
}

func (e *Encoder) fields(v reflect.Value, at place) error {
	l := layoutOf(v.Type())
	if l.fault != nil {
		return l.fault
	}
	var present []*field
	for _, f := range l.fields {
		value, err := v.FieldByIndexErr(f.index)
		if err == nil && !(f.omitZero && value.IsZero()) {
			present = append(present, f)
		}
	}
	e.Map(len(present))
	for _, f := range present {
		write := e.value
		if f.quoted {
			write = e.quoted
		}
		e.String(f.key)
		if err := write(v.FieldByIndex(f.index), at.under(f.key)); err != nil {
			return fmt.Errorf("%s: %w", f.key, err)
		}
	}
	return nil
}
