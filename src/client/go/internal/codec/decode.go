package codec

import (
	"bytes"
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
func Unmarshal(data []byte, into any) error {
	v := reflect.ValueOf(into)
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return fmt.Errorf("cannot decode into %T: it must be a pointer that is not nil", into)
	}
	d := decoders.Get().(*Decoder)
	d.Reset(data)
	if len(data) <= sharedMax {
		d.shared = string(data)
	}
	err := d.value(v.Elem(), 0)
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

func (d *Decoder) value(v reflect.Value, depth int) error {
	code, err := d.mp.PeekCode()
	switch kind := v.Kind(); {
	case err != nil:
	case depth > depthMax:
		err = errDepth
	case code == msgpcode.Nil:
		d.pos++
		v.SetZero()
	case kind == reflect.String:
		var s string
		s, err = d.string()
		v.SetString(s)
	case kind == reflect.Bool:
		var b bool
		b, err = d.mp.DecodeBool()
		v.SetBool(b)
	case v.CanInt() || v.CanUint() || v.Type() == timeType:
		err = d.integer(v, code)
	case v.CanFloat():
		var f float64
		f, err = d.mp.DecodeFloat64()
		v.SetFloat(f)
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		err = d.value(v.Elem(), depth+1)
	case kind == reflect.Interface && v.NumMethod() == 0:
		natural := reflect.New(d.naturalType(code)).Elem()
		err = d.value(natural, depth)
		v.Set(natural)
	case kind == reflect.Slice:
		err = d.slice(v, depth+1)
	case kind == reflect.Map && v.Type().Key().Kind() == reflect.String && isMap(code):
		err = d.pairs(v, depth+1)
	case kind == reflect.Struct && isMap(code):
		err = d.fields(v, depth+1)
	default:
		err = fmt.Errorf("the value does not fit into %s", v.Type())
	}
	return err
}

// naturalType returns the type that an interface receives for the next value.
func (d *Decoder) naturalType(code byte) reflect.Type {
	switch {
	case msgpcode.IsString(code):
		return reflect.TypeFor[string]()
	case msgpcode.IsBin(code):
		return reflect.TypeFor[[]byte]()
	case isList(code):
		return reflect.TypeFor[[]any]()
	case isMap(code):
		return reflect.TypeFor[map[string]any]()
	case code == msgpcode.True || code == msgpcode.False:
		return reflect.TypeFor[bool]()
	case code == msgpcode.Float || code == msgpcode.Double:
		return reflect.TypeFor[float64]()
	case code == msgpcode.Uint64 && d.pos+1 < len(d.data) && d.data[d.pos+1] > math.MaxInt8:
		return reflect.TypeFor[uint64]()
	}
	return reflect.TypeFor[int64]()
}

func (d *Decoder) integer(v reflect.Value, code byte) error {
	n, err := d.Int()
	huge := n < 0 && code == msgpcode.Uint64
	switch {
	case err != nil:
		return err
	case v.CanUint() && (n >= 0 || huge) && !v.OverflowUint(uint64(n)):
		v.SetUint(uint64(n))
	case huge || v.CanUint() || v.CanInt() && v.OverflowInt(n):
		return fmt.Errorf("the integer does not fit into %s", v.Type())
	case v.Type() == timeType:
		*v.Addr().Interface().(*time.Time) = time.UnixMicro(n).UTC()
	case v.Type() == durationType:
		v.SetInt(n * int64(time.Millisecond))
	default:
		v.SetInt(n)
	}
	return nil
}

func (d *Decoder) slice(v reflect.Value, depth int) error {
	if v.Type() == rawType {
		raw, err := d.Raw()
		v.SetBytes(bytes.Clone(raw))
		return err
	}
	if v.Type().Elem().Kind() == reflect.Uint8 {
		b, err := d.bytes()
		v.SetBytes(bytes.Clone(b))
		return err
	}
	n, err := d.List()
	v.Set(reflect.MakeSlice(v.Type(), n, n))
	for i := 0; i < n && err == nil; i++ {
		err = d.value(v.Index(i), depth)
	}
	return err
}

func (d *Decoder) pairs(v reflect.Value, depth int) error {
	n, err := d.bounded(d.mp.DecodeMapLen())
	v.Set(reflect.MakeMapWithSize(v.Type(), n))
	key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
	for ; n > 0 && err == nil; n-- {
		value.SetZero()
		if err = d.value(key, depth); err == nil {
			err = d.value(value, depth)
			v.SetMapIndex(key, value)
		}
	}
	return err
}

func (d *Decoder) fields(v reflect.Value, depth int) error {
	n, err := d.bounded(d.mp.DecodeMapLen())
	if err != nil {
		return err
	}
	byKey := layoutOf(v.Type()).byKey
	for range n {
		key, err := d.bytes()
		if err != nil {
			return err
		}
		var into reflect.Value
		if index, known := byKey[string(key)]; !known {
			_, err = d.Raw()
		} else if into, err = v.FieldByIndexErr(index); err == nil {
			err = d.value(into, depth)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return nil
}
