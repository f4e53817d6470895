// Package codec converts between Go values and the protocol's subset of MessagePack.
//
// It uses the MessagePack library for the bytes, but not for the mapping of types, because the
// protocol has no extension types: a time.Time is an integer of microseconds since 1970, and a
// time.Duration is an integer of milliseconds. A struct is a map. The key of a field is the name in
// its msgpack tag, else in its json tag, else the name of the field.
package codec

import (
	"cmp"
	"errors"
	"reflect"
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
	rawType      = reflect.TypeFor[Raw]()
)

type field struct {
	key      string
	index    []int
	omitZero bool
}

// layout describes a struct type.
type layout struct {
	fields []field
	byKey  map[string][]int
}

var layouts sync.Map // From reflect.Type to *layout.

func layoutOf(t reflect.Type) *layout {
	if known, ok := layouts.Load(t); ok {
		return known.(*layout)
	}
	l := &layout{byKey: map[string][]int{}}
	for _, f := range reflect.VisibleFields(t) {
		key, flags, _ := strings.Cut(cmp.Or(f.Tag.Get("msgpack"), f.Tag.Get("json")), ",")
		if !f.IsExported() || f.Anonymous || key == "-" {
			continue
		}
		key = cmp.Or(key, f.Name)
		l.fields = append(l.fields, field{key, f.Index, strings.Contains(flags, "omit")})
		l.byKey[key] = f.Index
	}
	layouts.Store(t, l)
	return l
}
