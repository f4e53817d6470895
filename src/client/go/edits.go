package quorder

import (
	"reflect"
	"slices"
)

// isEdit reports whether another client's event invalidates a job, given the attributes before it.
// A migration does so only if it replaces or drops a value. Its event shows a rename as a removal, and
// the same value under a new name.
func isEdit(e Event, before Attributes) bool {
	if !e.Migration {
		return len(e.Attributes) > 0
	}
	var added []any
	for name, value := range e.Attributes {
		if before[name] == nil {
			added = append(added, value)
		}
	}
	for name, value := range e.Attributes {
		if old := before[name]; old != nil {
			i := slices.IndexFunc(added, func(v any) bool { return reflect.DeepEqual(v, old) })
			if value != nil || i < 0 {
				return true
			}
			added = slices.Delete(added, i, i+1)
		}
	}
	return false
}
