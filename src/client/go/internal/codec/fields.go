// Package codec converts between Go values and the protocol's subset of MessagePack.
//
// It uses the MessagePack library for the bytes, but not for the mapping of types, because the
// protocol has no extension types: a time.Time is an integer of microseconds since 1970, and a
// time.Duration is an integer whose unit depends on its key. A struct is a map. The key of a field
// is the name in its msgpack tag, else in its json tag, else the name of the field.
package codec

import (
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
)

// Raw is one encoded value, which is copied unchanged.
type Raw []byte

// depthMax ends the recursion in a value that contains itself. Nodes have a lower limit.
const depthMax = 64

var (
	errDepth = errors.New("too much nesting")

	timeType     = reflect.TypeFor[time.Time]()
	durationType = reflect.TypeFor[time.Duration]()
	numberType   = reflect.TypeFor[json.Number]()
	objectType   = reflect.TypeFor[map[string]any]()
	rawType      = reflect.TypeFor[Raw]()
)

// A place is the position of a value within a message.
type place struct {
	depth int
	unit  time.Duration // Of a time.Duration.
}

var (
	inMessage    = place{unit: time.Millisecond}
	inAttributes = place{unit: time.Microsecond}
)

func (p place) inside() place { return place{p.depth + 1, p.unit} }

// under returns the place of the value of a key.
func (p place) under(key string) place {
	switch key {
	case "attributes", "match", "first_of", "value", "chosen":
		p.unit = inAttributes.unit
	}
	if strings.HasSuffix(key, "_ms") {
		p.unit = time.Millisecond
	}
	return p.inside()
}

type field struct {
	key      string
	index    []int
	omitZero bool
	quoted   bool // The tag has the option "string", and the field is a number or a bool.
}

// layout describes a type.
type layout struct {
	// The methods of a pointer to the type. All are false for time.Time.
	writesJSON, writesText, readsJSON, readsText bool

	fields []*field
	byKey  map[string]*field
	fault  error // Not nil if a struct cannot be sent.
}

func (l *layout) writesItself() bool { return l.writesJSON || l.writesText }

var (
	layouts sync.Map // From reflect.Type to *layout.
	plain   layout
)

func layoutOf(t reflect.Type) *layout {
	if t.Kind() != reflect.Struct && t.PkgPath() == "" || t == timeType {
		return &plain
	}
	if known, ok := layouts.Load(t); ok {
		return known.(*layout)
	}
	l := methodsOf(t)
	if t.Kind() == reflect.Struct {
		l.addFields(t)
	}
	layouts.Store(t, l)
	return l
}

func methodsOf(t reflect.Type) *layout {
	has := reflect.PointerTo(t).Implements
	return &layout{
		writesJSON: has(reflect.TypeFor[json.Marshaler]()), writesText: has(reflect.TypeFor[encoding.TextMarshaler]()),
		readsJSON: has(reflect.TypeFor[json.Unmarshaler]()), readsText: has(reflect.TypeFor[encoding.TextUnmarshaler]()),
	}
}

// addFields selects the fields of a struct. As in Go itself, a field hides those that are embedded
// more deeply.
func (l *layout) addFields(t reflect.Type) {
	all := allFields([]reflect.Type{t}, nil)
	slices.SortStableFunc(all, func(a, b *field) int { return len(a.index) - len(b.index) })
	l.byKey = map[string]*field{}
	for _, f := range all {
		if other := l.byKey[f.key]; other == nil {
			l.fields, l.byKey[f.key] = append(l.fields, f), f
		} else if len(other.index) == len(f.index) {
			l.fault = fmt.Errorf("%s has two fields with the key %q; change the tag of one", t, f.key)
		}
	}
	if len(all) == 0 && t.NumField() > 0 {
		l.fault = fmt.Errorf("%s has no exported fields; convert it, or give it a method MarshalText", t)
	}
}

// allFields returns the fields of the last struct in path, including those of embedded structs.
func allFields(path []reflect.Type, index []int) (all []*field) {
	outer := path[len(path)-1]
	for i := range outer.NumField() {
		f, index := outer.Field(i), append(slices.Clip(index), i)
		tag := cmp.Or(f.Tag.Get("msgpack"), f.Tag.Get("json"))
		key, flags, _ := strings.Cut(tag, ",")
		t := f.Type
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		embedsStruct, isPlain := f.Anonymous && t.Kind() == reflect.Struct, !methodsOf(t).writesItself()
		switch {
		case tag == "-" || !f.IsExported() && !embedsStruct:
		case embedsStruct && key == "" && isPlain:
			if !slices.Contains(path, t) {
				all = append(all, allFields(append(path, t), index)...)
			}
		default:
			quoted := isPlain && t.Kind() <= reflect.Float64 && slices.Contains(strings.Split(flags, ","), "string")
			all = append(all, &field{cmp.Or(key, f.Name), index, strings.Contains(flags, "omit"), quoted})
		}
	}
	return all
}
