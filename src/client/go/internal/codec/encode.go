package codec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/vmihailenco/msgpack/v5"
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

// Value appends any value. A nil map or slice is an empty one.
func (e *Encoder) Value(v any) error { return e.value(reflect.ValueOf(v), 0) }

// Marshal returns the encoding of v.
func Marshal(v any) ([]byte, error) {
	e := NewEncoder()
	defer e.Release()
	err := e.Value(v)
	return bytes.Clone(e.Bytes()), err
}

// Convert stores from in the value that into points to, as if a node had returned it.
func Convert(from, into any) error {
	e := NewEncoder()
	defer e.Release()
	if err := e.Value(from); err != nil {
		return err
	}
	return Unmarshal(e.Bytes(), into)
}

var numberType = reflect.TypeFor[json.Number]()

func (e *Encoder) value(v reflect.Value, depth int) error {
	if depth > depthMax {
		return errDepth
	}
	switch kind := v.Kind(); {
	case kind == reflect.Invalid:
		return e.mp.EncodeNil()
	case kind == reflect.String && v.Type() == numberType:
		return e.number(json.Number(v.String()))
	case kind == reflect.String:
		return e.mp.EncodeString(v.String())
	case kind == reflect.Bool:
		return e.mp.EncodeBool(v.Bool())
	case v.Type() == durationType:
		return e.mp.EncodeInt(time.Duration(v.Int()).Milliseconds())
	case v.CanInt():
		return e.mp.EncodeInt(v.Int())
	case v.CanUint():
		return e.mp.EncodeUint(v.Uint())
	case v.CanFloat():
		return e.mp.EncodeFloat64(v.Float())
	case kind == reflect.Pointer || kind == reflect.Interface:
		return e.value(v.Elem(), depth+1)
	case v.Type() == timeType:
		return e.mp.EncodeInt(v.Interface().(time.Time).UnixMicro())
	case v.Type() == rawType:
		e.buf.Write(v.Bytes())
		return nil
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return e.mp.EncodeBytes(v.Bytes())
	case kind == reflect.Slice || kind == reflect.Array:
		return e.list(v, depth+1)
	case kind == reflect.Map && v.Type().Key().Kind() == reflect.String:
		return e.pairs(v, depth+1)
	case kind == reflect.Struct:
		return e.fields(v, depth+1)
	}
	return fmt.Errorf("cannot send a value of type %s", v.Type())
}

func (e *Encoder) number(n json.Number) error {
	if integer, err := n.Int64(); err == nil {
		return e.mp.EncodeInt(integer)
	}
	float, err := n.Float64()
	if err != nil {
		return err
	}
	return e.mp.EncodeFloat64(float)
}

func (e *Encoder) list(v reflect.Value, depth int) error {
	e.List(v.Len())
	for i := range v.Len() {
		if err := e.value(v.Index(i), depth); err != nil {
			return err
		}
	}
	return nil
}

func (e *Encoder) pairs(v reflect.Value, depth int) error {
	e.Map(v.Len())
	for pair := v.MapRange(); pair.Next(); {
		e.String(pair.Key().String())
		if err := e.value(pair.Value(), depth); err != nil {
			return err
		}
	}
	return nil
}

func (e *Encoder) fields(v reflect.Value, depth int) error {
	all := layoutOf(v.Type()).fields
	if len(all) == 0 && v.NumField() > 0 {
		// Types such as big.Int would otherwise be stored as an empty map.
		return fmt.Errorf("cannot send a value of type %s, which has no exported fields", v.Type())
	}
	var present []field
	for _, f := range all {
		value, err := v.FieldByIndexErr(f.index)
		if err == nil && !(f.omitZero && value.IsZero()) {
			present = append(present, f)
		}
	}
	e.Map(len(present))
	for _, f := range present {
		e.String(f.key)
		if err := e.value(v.FieldByIndex(f.index), depth); err != nil {
			return err
		}
	}
	return nil
}
