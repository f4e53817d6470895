package codec

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/vmihailenco/msgpack/v5/msgpcode"
)

// This file handles values that have their own JSON or text form.

// ownForm appends the result of a value's MarshalJSON or MarshalText.
func (e *Encoder) ownForm(v reflect.Value, at place) (err error) {
	// The operations of a handler are encoded after it has returned, so a panic would end its worker.
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("converting %s has caused a panic: %v", v.Type(), value)
		}
	}()
	text, err := marshal(v)
	if err != nil {
		return err
	}
	if name := hidingField(v, text); name != "" {
		return fmt.Errorf("%s has the form of its embedded %s, without its other fields; give that field a name", v.Type(), name)
	}
	if !layoutOf(v.Type()).writesJSON {
		return e.mp.EncodeString(string(text))
	}
	value, err := parseJSON(text)
	if err != nil {
		return fmt.Errorf("the JSON of %s %w", v.Type(), err)
	}
	return e.value(reflect.ValueOf(value), at.inside())
}

// marshal calls MarshalJSON, or else MarshalText. Either may have a pointer receiver.
func marshal(v reflect.Value) ([]byte, error) {
	if !v.CanAddr() {
		pointer := reflect.New(v.Type())
		pointer.Elem().Set(v)
		v = pointer.Elem()
	}
	if m, ok := v.Addr().Interface().(json.Marshaler); ok {
		return m.MarshalJSON()
	}
	return v.Addr().Interface().(encoding.TextMarshaler).MarshalText()
}

// hidingField returns the embedded field from which a struct with further fields has inherited its
// form, or "". Reflection does not show whether a method is inherited, so it compares the results.
func hidingField(v reflect.Value, text []byte) string {
	if len(layoutOf(v.Type()).fields) < 2 {
		return ""
	}
	for i := range v.NumField() {
		f, inner := v.Type().Field(i), reflect.Indirect(v.Field(i))
		if f.Anonymous && f.IsExported() && inner.IsValid() && methodsOf(inner.Type()).writesItself() {
			if own, _ := marshal(inner); bytes.Equal(own, text) {
				return f.Name
			}
		}
	}
	return ""
}

// escapes matches each escape in JSON. Its group matches a surrogate that is not part of a pair.
var escapes = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|\\(ud[89a-f])|\\.`)

// parseJSON rejects invalid Unicode, which package json would replace.
func parseJSON(text []byte) (value any, err error) {
	valid := json.Valid(text) && utf8.Valid(text)
	for _, match := range escapes.FindAllSubmatch(text, -1) {
		valid = valid && match[1] == nil
	}
	if !valid {
		return nil, errors.New("has invalid syntax or invalid Unicode")
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	err = decoder.Decode(&value)
	return value, err
}

// number appends a number of JSON, unless it would lose digits.
func (e *Encoder) number(text string) error {
	if integer, err := strconv.ParseInt(text, 10, 64); err == nil {
		return e.mp.EncodeInt(integer)
	}
	if natural, err := strconv.ParseUint(text, 10, 64); err == nil {
		return e.mp.EncodeUint(natural)
	}
	float, err := strconv.ParseFloat(text, 64)
	wanted := digits(text)
	has := func(precision int) bool { return digits(strconv.FormatFloat(float, 'e', precision, 64)) == wanted }
	if err != nil || !strings.ContainsAny(text, ".eE") || !has(-1) && !has(len(wanted)-1) {
		return fmt.Errorf("%q fits into neither an int64 nor a float64; send it as a string", text)
	}
	return e.mp.EncodeFloat64(float)
}

// digits returns the significant digits of a number.
func digits(number string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "+-0")
}

// quoted appends a number or a bool as a string.
func (e *Encoder) quoted(v reflect.Value, at place) error {
	var value any
	if err := convert(v.Interface(), &value, at); err != nil || value == nil {
		return errors.Join(err, e.mp.EncodeNil())
	}
	text, err := json.Marshal(value)
	e.String(string(text))
	return err
}

// quoted reads a number or a bool, with or without a string around it.
func (d *Decoder) quoted(v reflect.Value, at place) error {
	if code, err := d.mp.PeekCode(); err != nil || !msgpcode.IsString(code) {
		return d.value(v, at)
	}
	text, err := d.bytes()
	if err != nil {
		return err
	}
	value, err := parseJSON(text)
	if err != nil {
		return fmt.Errorf("the string %w", err)
	}
	return convert(value, v.Addr().Interface(), at)
}

// json passes the next value to the UnmarshalJSON of v, or stores it in a json.Number.
func (d *Decoder) json(v reflect.Value, code byte, at place) error {
	var value any
	begin := d.pos
	if err := d.value(reflect.ValueOf(&value).Elem(), at); err != nil {
		return err
	}
	text, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(text, v.Addr().Interface())
	}
	if _, isInteger := value.(int64); err != nil && isInteger && (v.CanInt() || v.CanUint()) {
		d.pos = begin // The order may have the number of an enum, instead of its name.
		return d.integer(v, code, at)
	}
	return err
}
