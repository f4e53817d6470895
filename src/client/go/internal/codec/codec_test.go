package codec

import (
	"errors"
	"io"
	"math"
	"math/big"
	"reflect"
	"testing"
	"time"
)

var sample = map[string]any{
	"text": "ä\n", "yes": true, "least": int64(math.MinInt64), "most": uint64(math.MaxUint64), "half": 0.5,
	"bytes": []byte{1}, "list": []any{nil, int64(300), map[string]any{"empty": []any{}}},
}

func TestValuesKeepTheirNaturalTypes(t *testing.T) {
	var got any
	if err := Convert(sample, &got); err != nil || !reflect.DeepEqual(got, any(sample)) {
		t.Fatalf("got %#v, %v", got, err)
	}
}

func TestTimesAreIntegers(t *testing.T) {
	var got []int64
	err := Convert([]any{time.Unix(2, 3000), 4 * time.Second}, &got)
	if err != nil || !reflect.DeepEqual(got, []int64{2_000_003, 4000}) {
		t.Fatalf("got %v, %v", got, err)
	}
}

func TestValuesThatDoNotFitAreErrors(t *testing.T) {
	cycle := map[string]any{}
	cycle["self"] = cycle
	for i, c := range []struct{ from, into any }{
		{300, new(int8)}, {-1, new(uint)}, {uint64(math.MaxUint64), new(int64)}, {1.5, new(int)},
		{"x", new(time.Time)}, {1, new(string)}, {1, new([]int)}, {1, 0},
		{cycle, new(any)}, {big.NewInt(1), new(any)}, {map[int]int{}, new(any)}, {func() {}, new(any)},
	} {
		if err := Convert(c.from, c.into); err == nil {
			t.Errorf("case %d: %T was stored in %T", i, c.from, c.into)
		}
	}
}

// A connection relies on this error to wait for the rest of a message.
func TestEveryPrefixIsIncomplete(t *testing.T) {
	data, _ := Marshal(sample)
	d := NewDecoder()
	for n := range len(data) {
		d.Reset(data[:n])
		if _, err := d.Raw(); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Fatalf("%d bytes: %v", n, err)
		}
	}
}
