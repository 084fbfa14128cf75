package raftkv

import (
	"bytes"
	"encoding/json"
	"reflect"
)

// Settings is one version of an app's document. It is immutable and safe for concurrent use.
type Settings struct {
	version  version
	document json.RawMessage
}

type version struct {
	ID     string
	Number uint64
}

func isVersion(v version, document json.RawMessage) bool {
	return len(v.ID) == 36 && bytes.HasPrefix(document, []byte("{")) && json.Valid(document)
}

// ID returns the version's ID, which is unique even across restores.
func (s *Settings) ID() string { return s.version.ID }

// Number returns the version's number, as "raftkv app status" shows it.
func (s *Settings) Number() uint64 { return s.version.Number }

// Decode copies the document into the value that target points to, like json.Unmarshal. In addition,
// a time.Duration accepts a string such as "5s" or "1h30m", except inside a type that has its own
// UnmarshalJSON. A number is read as nanoseconds, and is an error if that gives less than a
// millisecond, except 0.
func (s *Settings) Decode(target any) error {
	document, err := rewriteDurations(s.document, reflect.TypeOf(target))
	if err != nil {
		return err
	}
	return json.Unmarshal(document, target)
}
