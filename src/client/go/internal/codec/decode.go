package codec

import (
	"bytes"
	"encoding"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"sync"
	"time"

	"github.com/vmihailenco/msgpack/v5"
	"github.com/vmihailenco/msgpack/v5/msgpcode"
)

// The strings of a value up to this size share one allocation. Larger values are excluded, because
// one short string would keep a whole page of results in memory.
const sharedMax = 512

// source is like bytes.Reader, but lets the Decoder read strings without copying them.
type source struct {
	data []byte
	pos  int
}

func (s *source) Read(p []byte) (int, error) {
	if s.pos == len(s.data) {
		return 0, io.ErrUnexpectedEOF
	}
	n := copy(p, s.data[s.pos:])
	s.pos += n
	return n, nil
}

func (s *source) ReadByte() (byte, error) {
	if s.pos == len(s.data) {
		return 0, io.ErrUnexpectedEOF
	}
	s.pos++
	return s.data[s.pos-1], nil
}

func (s *source) UnreadByte() error {
	s.pos--
	return nil
}

// A Decoder reads values from a slice. If the slice ends within a value, its methods return
// io.ErrUnexpectedEOF.
type Decoder struct {
	source
	mp     *msgpack.Decoder
	shared string // A copy of data, or empty.
}

// NewDecoder returns a decoder without input.
func NewDecoder() *Decoder {
	d := new(Decoder)
	d.mp = msgpack.NewDecoder(&d.source)
	return d
}

var decoders = sync.Pool{New: func() any { return NewDecoder() }}

// Unmarshal decodes data into the value that into points to, which keeps no reference to data.
// Unknown keys are ignored, and nil is the zero value. An interface receives nil, bool, int64,
// float64, string, []byte, []any or map[string]any; or uint64 if int64 is too small.
func Unmarshal(data []byte, into any) error { return unmarshal(data, into, inMessage) }

func unmarshal(data []byte, into any, at place) error {
	v := reflect.ValueOf(into)
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return fmt.Errorf("cannot decode into %T: it must be a pointer that is not nil", into)
	}
	d := decoders.Get().(*Decoder)
	d.Reset(data)
	if len(data) <= sharedMax {
		d.shared = string(data)
	}
	err := d.value(v.Elem(), at)
	d.Reset(nil)
	decoders.Put(d)
	return err
}

// Reset makes data the input.
func (d *Decoder) Reset(data []byte) { d.data, d.pos, d.shared = data, 0, "" }

// Offset returns the number of bytes that have been read.
func (d *Decoder) Offset() int { return d.pos }

// Int reads an integer.
func (d *Decoder) Int() (int64, error) { return d.mp.DecodeInt64() }

// List reads the header of a list.
func (d *Decoder) List() (int, error) { return d.bounded(d.mp.DecodeArrayLen()) }

// Raw reads a value without decoding it. The result is a part of the input.
func (d *Decoder) Raw() (Raw, error) {
	begin := d.pos
	for left := 1; left > 0; left-- {
		code, err := d.mp.PeekCode()
		n := 0
		switch {
		case err != nil:
		case msgpcode.IsString(code) || msgpcode.IsBin(code):
			_, err = d.bytes()
		case isList(code):
			n, err = d.List()
		case isMap(code):
			n, err = d.bounded(d.mp.DecodeMapLen())
			n *= 2
		case msgpcode.IsExt(code):
			err = fmt.Errorf("unexpected extension type %#x", code)
		default:
			err = d.mp.Skip()
		}
		if err != nil {
			return nil, err
		}
		left += n
	}
	return d.data[begin:d.pos], nil
}

func isList(code byte) bool {
	return msgpcode.IsFixedArray(code) || code == msgpcode.Array16 || code == msgpcode.Array32
}

func isMap(code byte) bool {
	return msgpcode.IsFixedMap(code) || code == msgpcode.Map16 || code == msgpcode.Map32
}

// bounded rejects a length that exceeds the input, before anything is allocated for it.
func (d *Decoder) bounded(n int, err error) (int, error) {
	if err == nil && n > len(d.data)-d.pos {
		return 0, io.ErrUnexpectedEOF
	}
	return max(n, 0), err
}

func (d *Decoder) bytes() ([]byte, error) {
	n, err := d.bounded(d.mp.DecodeBytesLen())
	d.pos += n
	return d.data[d.pos-n : d.pos], err
}

func (d *Decoder) string() (string, error) {
	b, err := d.bytes()
	if d.shared != "" {
		return d.shared[d.pos-len(b) : d.pos], err
	}
	return string(b), err
}

func (d *Decoder) value(v reflect.Value, at place) error {
	code, err := d.mp.PeekCode()
	switch kind, l := v.Kind(), layoutOf(v.Type()); {
	case err != nil:
	case at.depth > depthMax:
		err = errDepth
	case kind == reflect.Struct && isMap(code) && !l.readsJSON:
		err = d.fields(v, l, at)
	case !v.CanSet():
		err = errUnexported
	case l.readsJSON || v.Type() == numberType:
		err = d.json(v, code, at)
	case code == msgpcode.Nil:
		d.pos++
		v.SetZero()
	case l.readsText && msgpcode.IsString(code):
		var text []byte
		if text, err = d.bytes(); err == nil {
			err = v.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText(bytes.Clone(text))
		}
	case kind == reflect.String:
		var s string
		s, err = d.string()
		v.SetString(s)
	case kind == reflect.Bool:
		var b bool
		b, err = d.mp.DecodeBool()
		v.SetBool(b)
	case v.CanInt() || v.CanUint() || v.Type() == timeType:
		err = d.integer(v, code, at)
	case v.CanFloat():
		var f float64
		if f, err = d.mp.DecodeFloat64(); v.OverflowFloat(f) {
			return misfit(v)
		}
		v.SetFloat(f)
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		err = d.value(v.Elem(), at.inside())
	case kind == reflect.Interface && v.NumMethod() == 0,
		isMap(code) && kind == reflect.Map && objectType.AssignableTo(v.Type()):
		err = d.setNatural(v, at)
	case kind == reflect.Slice || kind == reflect.Array:
		err = d.list(v, at.inside())
	case kind == reflect.Map && isMap(code):
		err = d.pairs(v, at)
	default:
		err = misfit(v)
	}
	return err
}

var errUnexported = errors.New("cannot set an embedded field whose type is not exported")

func misfit(v reflect.Value) error { return fmt.Errorf("the value does not fit into %s", v.Type()) }

func (d *Decoder) setNatural(v reflect.Value, at place) error {
	value, err := d.natural(at)
	if err == nil {
		v.Set(reflect.ValueOf(value))
	}
	return err
}

// natural reads a value for an interface. Attributes are most of an order, so it avoids reflection.
func (d *Decoder) natural(at place) (any, error) {
	switch code, err := d.mp.PeekCode(); {
	case err != nil:
		return nil, err
	case at.depth > depthMax:
		return nil, errDepth
	case msgpcode.IsString(code):
		return d.string()
	case msgpcode.IsBin(code):
		b, err := d.bytes()
		return bytes.Clone(b), err
	case isList(code):
		n, err := d.List()
		list := make([]any, n)
		for i := 0; i < n && err == nil; i++ {
			list[i], err = d.natural(at.inside())
		}
		return list, err
	case isMap(code):
		return d.object(at.inside())
	case code == msgpcode.Nil:
		return nil, d.mp.DecodeNil()
	case code == msgpcode.True || code == msgpcode.False:
		return d.mp.DecodeBool()
	case code == msgpcode.Float || code == msgpcode.Double:
		return d.mp.DecodeFloat64()
	case code == msgpcode.Uint64 && d.pos+1 < len(d.data) && d.data[d.pos+1] > math.MaxInt8:
		return d.mp.DecodeUint64()
	}
	return d.Int()
}

func (d *Decoder) object(at place) (map[string]any, error) {
	n, err := d.bounded(d.mp.DecodeMapLen())
	object := make(map[string]any, n)
	for i := 0; i < n && err == nil; i++ {
		var key string
		if key, err = d.string(); err == nil {
			object[key], err = d.natural(at)
		}
	}
	if err == nil && len(object) != n {
		err = fmt.Errorf("two keys are equal in %s", objectType)
	}
	return object, err
}

func (d *Decoder) integer(v reflect.Value, code byte, at place) error {
	n, err := d.Int()
	huge := n < 0 && code == msgpcode.Uint64
	unit := int64(1)
	if v.Type() == durationType {
		unit = int64(at.unit)
	}
	switch {
	case err != nil:
		return err
	case v.CanUint() && (n >= 0 || huge) && !v.OverflowUint(uint64(n)):
		v.SetUint(uint64(n))
	case huge || v.CanUint() || v.CanInt() && v.OverflowInt(n) || n*unit/unit != n:
		return misfit(v)
	case v.Type() == timeType:
		*v.Addr().Interface().(*time.Time) = time.UnixMicro(n).UTC()
	default:
		v.SetInt(n * unit)
	}
	return nil
}

func (d *Decoder) list(v reflect.Value, at place) error {
	if v.Type() == rawType {
		raw, err := d.Raw()
		v.SetBytes(bytes.Clone(raw))
		return err
	}
	if isBytes(v.Type()) {
		b, err := d.bytes()
		v.SetBytes(bytes.Clone(b))
		return err
	}
	n, err := d.List()
	if v.Kind() == reflect.Slice {
		v.Set(reflect.MakeSlice(v.Type(), n, n))
	} else if n != v.Len() {
		return misfit(v)
	}
	for i := 0; i < n && err == nil; i++ {
		err = d.value(v.Index(i), at)
	}
	return err
}

func (d *Decoder) pairs(v reflect.Value, at place) error {
	n, err := d.bounded(d.mp.DecodeMapLen())
	v.Set(reflect.MakeMapWithSize(v.Type(), n))
	key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
	for i := 0; i < n && err == nil; i++ {
		key.SetZero()
		value.SetZero()
		if err = d.value(key, at); err == nil {
			err = d.value(value, at.under(key.String()))
			v.SetMapIndex(key, value)
		}
	}
	if err == nil && v.Len() != n {
		return fmt.Errorf("two keys are equal in %s", v.Type())
	}
	return err
}

func (d *Decoder) fields(v reflect.Value, l *layout, at place) error {
	n, err := d.bounded(d.mp.DecodeMapLen())
	if err != nil {
		return err
	}
	for range n {
		key, err := d.bytes()
		if err != nil {
			return err
		}
		if f := l.byKey[string(key)]; f == nil {
			_, err = d.Raw()
		} else {
			err = d.field(v, f, at.under(f.key))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return nil
}

// field reads one field of a struct, and allocates the embedded structs that contain it.
func (d *Decoder) field(v reflect.Value, f *field, at place) error {
	for _, i := range f.index {
		if v.Kind() == reflect.Pointer && v.IsNil() {
			if !v.CanSet() {
				return errUnexported
			}
			v.Set(reflect.New(v.Type().Elem()))
		}
		v = reflect.Indirect(v).Field(i)
	}
	if f.quoted {
		return d.quoted(v, at)
	}
	return d.value(v, at)
}
