package raftkv

import "encoding/json"

// Settings is one version of an app's document. It is immutable and safe for concurrent use.
type Settings struct {
	version     version
	document    json.RawMessage
	isCandidate bool // when it was offered
}

type version struct {
	ID     string
	Number uint64
}

// ID returns the version's ID, which is unique even across restores.
func (s *Settings) ID() string { return s.version.ID }

// Number returns the version's number, as "raftkv app status" shows it.
func (s *Settings) Number() uint64 { return s.version.Number }

// Decode copies the document into the value that target points to, like json.Unmarshal.
func (s *Settings) Decode(target any) error { return json.Unmarshal(s.document, target) }
