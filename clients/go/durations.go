package raftkv

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"
)

var (
	durationType       = reflect.TypeFor[time.Duration]()
	quotedDurationType = reflect.TypeFor[quotedDuration]()
	unmarshalerType    = reflect.TypeFor[json.Unmarshaler]()
)

// durationRewriter replaces the strings that will be decoded into a time.Duration with nanoseconds,
// which is the only form that encoding/json accepts. It leaves all other bytes as they are, but refuses a
// number whose author is unlikely to have meant nanoseconds.
type durationRewriter struct {
	document []byte
	decoder  *json.Decoder
	result   []byte
	copied   int // the bytes of the document that result covers
	fields   map[reflect.Type][]field
}

// quotedDuration stands for a time.Duration with the option "string": a number in quotes.
type quotedDuration time.Duration

type field struct {
	name string
	kind reflect.Type
}

func rewriteDurations(document []byte, target reflect.Type) ([]byte, error) {
	r := durationRewriter{document: document, fields: map[reflect.Type][]field{}}
	r.decoder = json.NewDecoder(bytes.NewReader(document))
	r.decoder.UseNumber()
	if err := r.value(target, nil); err != nil {
		return nil, err
	}
	return append(r.result, document[r.copied:]...), nil
}

// value reads the next value, whose Go type is `kind`, or nil if it has none.
func (r *durationRewriter) value(kind reflect.Type, path []string) error {
	for kind != nil && kind.Kind() == reflect.Pointer {
		kind = kind.Elem()
	}
	if kind == durationType || kind == quotedDurationType {
		return r.duration(path, kind == quotedDurationType)
	}
	if kind == nil || reflect.PointerTo(kind).Implements(unmarshalerType) {
		return r.decoder.Decode(new(json.RawMessage))
	}
	opening, err := r.decoder.Token()
	if _, isNested := opening.(json.Delim); !isNested {
		return err
	}
	for index := 0; r.decoder.More(); index++ {
		name := strconv.Itoa(index)
		if opening == json.Delim('{') {
			key, err := r.decoder.Token()
			if err != nil {
				return err
			}
			name, _ = key.(string)
		}
		if err := r.value(r.member(kind, name), append(path, name)); err != nil {
			return err
		}
	}
	_, err = r.decoder.Token()
	return err
}

func (r *durationRewriter) duration(path []string, isQuoted bool) error {
	var literal json.RawMessage
	if err := r.decoder.Decode(&literal); err != nil {
		return err
	}
	if literal[0] != '"' || isQuoted {
		number, err := strconv.ParseFloat(strings.Trim(string(literal), `"`), 64)
		if err == nil && number != 0 && math.Abs(number) < float64(time.Millisecond) {
			return fmt.Errorf(`%s: a number counts nanoseconds, and this one is less than a millisecond; `+
				`write a duration with a unit, such as "30s"`, strings.Join(path, "."))
		}
		return nil // encoding/json reports any other fault
	}
	var text string
	if err := json.Unmarshal(literal, &text); err != nil {
		return err
	}
	duration, err := time.ParseDuration(text)
	if err != nil { // its text quotes the value
		return fmt.Errorf("%s: expected a duration with a unit (ns, us, ms, s, m or h)", strings.Join(path, "."))
	}
	end := int(r.decoder.InputOffset())
	r.result = strconv.AppendInt(append(r.result, r.document[r.copied:end-len(literal)]...), int64(duration), 10)
	r.copied = end
	return nil
}

// member returns the type of a member or an element. Like encoding/json, it prefers an exact name.
func (r *durationRewriter) member(parent reflect.Type, name string) reflect.Type {
	switch parent.Kind() {
	case reflect.Map, reflect.Slice, reflect.Array:
		return parent.Elem()
	case reflect.Struct:
		if _, isKnown := r.fields[parent]; !isKnown {
			r.fields[parent] = fieldsOf(parent)
		}
	}
	for _, field := range r.fields[parent] {
		if field.name == name {
			return field.kind
		}
	}
	for _, field := range r.fields[parent] {
		if strings.EqualFold(field.name, name) {
			return field.kind
		}
	}
	return nil
}

// fieldsOf lists the fields of a struct and of those that it embeds, in the order of their precedence:
// by depth, and at each depth the tagged ones first.
func fieldsOf(root reflect.Type) (fields []field) {
	seen := map[reflect.Type]bool{root: true}
	for level := []reflect.Type{root}; len(level) > 0; {
		var untagged []field
		var embedded []reflect.Type
		for _, parent := range level {
			for it := range parent.Fields() {
				name, options, _ := strings.Cut(it.Tag.Get("json"), ",")
				kind := it.Type
				if kind.Kind() == reflect.Pointer {
					kind = kind.Elem()
				}
				isEmbedded := it.Anonymous && kind.Kind() == reflect.Struct
				if kind == durationType && strings.Contains(","+options+",", ",string,") {
					kind = quotedDurationType
				}
				switch {
				case it.Tag.Get("json") == "-" || !(it.IsExported() || isEmbedded):
				case name != "":
					fields = append(fields, field{name, kind})
				case !isEmbedded:
					untagged = append(untagged, field{it.Name, kind})
				case !seen[kind]:
					seen[kind], embedded = true, append(embedded, kind)
				}
			}
		}
		fields, level = append(fields, untagged...), embedded
	}
	return fields
}
