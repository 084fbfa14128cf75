package raftkv

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"math/rand"
	"net/url"
	"strings"
	"testing"
)

func TestQuotedStringsBecomeTheNamesOfTheirSettings(t *testing.T) {
	const password, address = "s3cr\"et<é>\npass word", "postgres://shop:hunt3r/x@db/shop"
	settings, _ := localSettings(values{
		"db": values{"password": password, "url": address}, "hosts": []any{"alpha", "b"}, "empty": "", "pool": 5,
	}, 1)
	_, parseError := url.Parse(address)
	for text, wanted := range map[string]string{
		"bad " + password + ".":              "bad <db.password>.",
		fmt.Sprintf("%q %+[1]q", password):   `"<db.password>" "<db.password>"`,
		"?p=" + url.QueryEscape(password):    "?p=<db.password>",
		"'" + password[:9] + "...'":          "'<db.password>...'",
		parseError.Error():                   `parse "<db.url>": invalid port "<db.url>" after host`,
		"alphabet, b: a bad pool of 5":       "<hosts.0>bet, <hosts.1>: a bad pool of 5",
		strings.Repeat("é", 5000) + password: strings.Repeat("é", maskedTextMax/2),
	} {
		if got := mask(text, nil, settings); got != wanted {
			t.Errorf("got %q, wanted %q", got, wanted)
		}
	}
}

func TestNoLongPartOfAStringSurvives(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for range 300 {
		secrets, text := make([]string, 3), ""
		for n := range secrets {
			for size := fragmentSize + random.Intn(30); size > 0; size-- {
				secrets[n] += string(rune('A' + random.Intn(3)))
			}
			from := random.Intn(len(secrets[n]) - fragmentSize + 1)
			text += secrets[n][from:] + []string{"", " ", "..."}[random.Intn(3)]
		}
		settings, _ := localSettings(values{"s": secrets}, 1)
		if got := mask(text, settings); strings.ContainsAny(got, "ABC") {
			t.Fatalf("%q with %q became %q", text, secrets, got)
		}
	}
}

func TestRejectionHidesTheNewAndTheRunningSecret(t *testing.T) {
	var logged bytes.Buffer
	instance, err := Start(context.Background(), Config{
		App: "shop", Local: values{"old": "hunter2"}, ErrorLog: log.New(&logged, "", 0),
		Apply: func(settings *Settings) error {
			if settings.Number() > 1 {
				panic("hunter2 is not swordfish")
			}
			return nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer instance.Close(context.Background())
	const wanted = "panic: <old> is not <new>"
	expectError(t, instance.Push(values{"new": "swordfish"}), wanted)
	if state, _ := instance.report(); state.Detail != wanted || !strings.Contains(logged.String(), wanted) {
		t.Fatal(state, logged.String())
	}
}

func TestMaskFindsThePasswordOfAURL(t *testing.T) {
	for _, password := range []string{"hunter2", "hunter2/a", "a#hunter2", "hunte%722"} {
		settings := &Settings{document: []byte(`{"url": "postgres://bob:` + password + `@db/x"}`)}
		if got := mask("wrong: hunter2", settings); got != "wrong: <url>" {
			t.Errorf("%s: %s", password, got)
		}
	}
}
