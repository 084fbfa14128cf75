package raftkv

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"
)

type ownDuration struct{ Text string }

func (d *ownDuration) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &d.Text) }

type limits struct {
	Idle     time.Duration
	Shadowed time.Duration
	Inner    *limits
}

type durations struct {
	limits
	Shadowed string
	Read     time.Duration  `json:"read_timeout,omitempty"`
	Pointer  *time.Duration `json:"pointer"`
	Label    string         `json:"POINTER"`
	Number   time.Duration
	Quoted   time.Duration `json:",string"`
	Skipped  time.Duration `json:"-"`
	Backoff  []time.Duration
	Routes   map[string][1]struct{ Wait time.Duration }
	Own      ownDuration
	Raw      json.RawMessage
	Any      any
}

func TestDecodeReadsDurationsAndNothingElseDifferently(t *testing.T) {
	settings := &Settings{document: []byte(`{"IDLE" : "1h30m" , "inner": {"inner": {"idle": "\u0035s"}}, "Shadowed": "5s",
		"read_timeout": "-1.5ms", "pointer": "0", "POINTER": "1s", "number": 1000000, "quoted": "8000000", "skipped": "x",
		"backoff": ["1s", null, 0], "routes": {"a": [{"wait": "2µs"}]}, "own": "5s", "raw": {"z": "<5s>", "a": 1e999},
		"any": "5s", "unknown": [{"idle": "x"}]}`)}
	wanted := durations{
		Idle: 90 * time.Minute, Inner: &limits{Inner: &limits{Idle: 5 * time.Second}},
		Shadowed: "5s", Read: -1500 * time.Microsecond, Pointer: new(time.Duration), Label: "1s", Number: 1e6, Quoted: 8e6,
		Backoff: []time.Duration{time.Second, 0, 0},
		Routes:  map[string][1]struct{ Wait time.Duration }{"a": {{2000}}},
		Own:     ownDuration{"5s"}, Raw: []byte(`{"z": "<5s>", "a": 1e999}`), Any: "5s",
	}
	var got durations
	if err := settings.Decode(&got); err != nil || !reflect.DeepEqual(got, wanted) {
		t.Fatalf("%v: %+v", err, got)
	}
	expectError(t, settings.Decode(nil), "nil")
}

func TestBadDurationNamesTheSetting(t *testing.T) {
	for document, cause := range map[string]string{
		`{"routes": {"a": [{"wait": "5"}]}}`: "routes.a.0.wait: expected a duration",
		`{"backoff": ["1s", "1d"]}`:          "backoff.1: expected a duration",
		`{"idle": 30}`:                       "idle: a number counts nanoseconds",
		`{"pointer": 999999}`:                "pointer: a number counts nanoseconds",
		`{"backoff": [0, -1]}`:               "backoff.1: a number counts nanoseconds",
		`{"number": 0.5}`:                    "number: a number counts nanoseconds",
		`{"quoted": "30"}`:                   "quoted: a number counts nanoseconds",
		`{"idle": ""}`:                       "idle: expected a duration",
		`{"idle": {"a": "5s"}}`:              "cannot unmarshal object",
		`{"shadowed": ["5s"]}`:               "cannot unmarshal array",
	} {
		expectError(t, (&Settings{document: []byte(document)}).Decode(new(durations)), cause)
	}
}
