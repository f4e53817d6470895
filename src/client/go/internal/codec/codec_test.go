package codec

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"net/netip"
	"reflect"
	"slices"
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

type (
	object  = map[string]any
	level   uint8
	money   struct{ cents int64 }
	address struct{ Zip int }
	Cents   int64
	Seller  struct {
		ID   string `json:"seller"`
		Name string
	}
	Buyer struct {
		ID   string `json:"buyer"`
		Name string
	}
	twice struct {
		Seller
		Buyer
	}
	dated struct {
		time.Time
		Note string
	}
	sale struct {
		Seller
		*Buyer
		Cents
		address `json:"address"`
		twice   `json:"-"`
		Name    string         `json:",omitempty"`
		Number  int64          `json:"number,string"`
		Grace   *time.Duration `json:"grace,omitempty,string"`
		Price   money          `json:"price"`
	}
)

var levels = []string{"low", "high"}

func (l level) MarshalJSON() ([]byte, error) { return json.Marshal(levels[l]) }

func (l *level) UnmarshalJSON(text []byte) error {
	i := slices.Index(levels, string(text[1:max(1, len(text)-1)]))
	if *l = level(i); i < 0 {
		return errors.New("unknown level")
	}
	return nil
}

func (m *money) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%d EUR", m.cents), nil }

func (m *money) UnmarshalText(text []byte) error {
	_, err := fmt.Sscanf(string(text), "%d EUR", &m.cents)
	return err
}

func TestAttributesMakeTheRoundTrip(t *testing.T) {
	second := time.Second
	for _, c := range []struct{ value, stored any }{
		{30 * time.Minute, int64(1800e6)},
		{map[string]time.Duration{"a": second, "b_ms": second}, object{"a": int64(1e6), "b_ms": int64(1e3)}},
		{money{1999}, "1999 EUR"},
		{[]*money{{1}, nil}, []any{"1 EUR", nil}},
		{map[money]level{{5}: 1}, object{"5 EUR": "high"}},
		{[]level{1, 0}, []any{"high", "low"}},
		{[2]byte{1, 2}, []any{int64(1), int64(2)}},
		{big.NewInt(1<<53 + 1), int64(1<<53 + 1)},
		{big.NewRat(1, 3), "1/3"},
		{json.Number("19.99"), 19.99},
		{json.RawMessage(`{"a":[9007199254740993,"\\ud800"]}`), object{"a": []any{int64(1<<53 + 1), `\ud800`}}},
		{
			sale{Seller: Seller{ID: "s"}, Buyer: &Buyer{ID: "b"}, Cents: 1, address: address{2}, Number: 3, Grace: &second},
			object{"seller": "s", "buyer": "b", "Cents": int64(1), "address": object{"Zip": int64(2)}, "number": "3",
				"grace": "1000000", "price": "0 EUR"},
		},
	} {
		var stored any
		back := reflect.New(reflect.TypeOf(c.value))
		err := errors.Join(ConvertAttribute("a", c.value, &stored), ConvertAttribute("a", c.stored, back.Interface()))
		if err != nil || !reflect.DeepEqual(stored, c.stored) || !reflect.DeepEqual(back.Elem().Interface(), c.value) {
			t.Errorf("%T: stored %#v, read %#v, %v", c.value, stored, back.Elem(), err)
		}
	}
}

func TestOtherFormsOfAValueAreRead(t *testing.T) {
	type forms struct {
		Level  level
		Number int `json:",string"`
		Float  float64
		Text   string
	}
	var got forms
	stored := object{"Level": 1, "Number": 2, "Float": json.Number("0.10000000000000001"), "Text": json.RawMessage(`"\ud83d\ude00"`)}
	if err := Convert(stored, &got); err != nil || got != (forms{1, 2, 0.1, "😀"}) {
		t.Fatalf("got %v, %v", got, err)
	}
}

func TestValuesThatDoNotFitAreErrors(t *testing.T) {
	cycle := map[string]any{}
	cycle["self"] = cycle
	for i, c := range []struct{ from, into any }{
		{300, new(int8)}, {-1, new(uint)}, {uint64(math.MaxUint64), new(int64)}, {1.5, new(int)},
		{"x", new(time.Time)}, {1, new(string)}, {1, new([]int)}, {1, 0},
		{1e300, new(float32)}, {math.MaxInt64, new(time.Duration)}, {[]int{1}, new([2]int)}, {"x", new(level)},
		{map[string]int{"::1": 1, "0::1": 2}, new(map[netip.Addr]int)}, {object{"Zip": 1}, new(struct{ *address })},
		{cycle, new(any)}, {map[int]int{1: 1}, new(any)}, {func() {}, new(any)}, {errors.New("x"), new(any)},
		{time.Unix(1<<60, 0), new(any)}, {new(big.Int).Lsh(big.NewInt(1), 64), new(any)},
		{json.Number("0.1234567890123456789"), new(any)}, {json.Number("1e-400"), new(any)},
		{json.RawMessage(`"\ud800"`), new(any)}, {json.RawMessage("\"\xff\""), new(any)}, {json.RawMessage("1 2"), new(any)},
		{level(9), new(any)}, {twice{}, new(any)}, {dated{}, new(any)},
	} {
		if err := Convert(c.from, c.into); err == nil {
			t.Errorf("case %d: %T was stored in %T", i, c.from, c.into)
		}
	}
}

// A connection relies on this error to wait for the rest of a message.
func TestEveryPrefixIsIncomplete(t *testing.T) {
	var data Raw
	if err := Convert(sample, &data); err != nil {
		t.Fatal(err)
	}
	d := NewDecoder()
	for n := range len(data) {
		d.Reset(data[:n])
		if _, err := d.Raw(); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Fatalf("%d bytes: %v", n, err)
		}
	}
}
