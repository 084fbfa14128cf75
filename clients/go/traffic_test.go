package raftkv

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
)

func expectCounts(t *testing.T, instance *Instance, wanted traffic) {
	t.Helper()
	_, got := instance.report()
	if got == nil {
		t.Fatal("no counts are sent")
	}
	if wanted.Seconds = got.Seconds; *got != wanted {
		t.Errorf("counted %+v, wanted %+v", *got, wanted)
	}
}

func TestZeroCountsAreSentOnlyByAProgramThatCounts(t *testing.T) {
	expectCounts(t, startLocal(t, Config{Counts: true}), traffic{})
	instance := startLocal(t, Config{})
	if _, counts := instance.report(); counts != nil {
		t.Fatal("invented counts")
	}
	instance.Middleware(http.NotFoundHandler())
	expectCounts(t, instance, traffic{})
}

func TestMiddlewareClassifiesRequests(t *testing.T) {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	served, failed, declined := traffic{Requests: 1}, traffic{Requests: 1, Errors: 1}, traffic{Requests: 1, Declined: 1}
	for _, c := range []struct {
		path, agent, steps string
		hasLeft            bool
		wanted             traffic
	}{
		{"/", "", "", false, served},
		{"/", "", "304", false, served},
		{"/", "", "write 500", false, served},
		{"/", "", "copy 500", false, served},
		{"/", "", "flush 500", false, served},
		{"/", "", "103 503", false, failed},
		{"/", "", "write panic", false, failed},
		{"/", "", "404 panic", false, failed},
		{"/", "", "302", false, declined},
		{"/", "", "429", false, declined},
		{"/", "", "", true, declined},
		{"/", "", "write panic", true, served},
		{"/", "", "504", true, failed},
		{"/healthz/", "", "500", false, traffic{}},
		{"/status", "", "", false, traffic{}},
		{"/", "kube-probe/1.31", "", false, traffic{}},
		{"/healthy-food", "", "", false, served},
	} {
		instance := startLocal(t, Config{Checks: []map[string]any{{"http": "http://shop/status"}, {"HTTP": "http://shop/"}}})
		handler := instance.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			expectCounts(t, instance, traffic{Active: c.wanted.Requests})
			for step := range strings.FieldsSeq(c.steps) {
				switch status, _ := strconv.Atoi(step); step {
				case "write":
					_, _ = w.Write([]byte("x"))
				case "copy":
					_, _ = w.(io.ReaderFrom).ReadFrom(strings.NewReader("x"))
				case "flush":
					w.(http.Flusher).Flush()
				case "panic":
					panic(http.ErrAbortHandler)
				default:
					w.WriteHeader(status)
				}
			}
		}))
		t.Run(c.path+" "+c.steps, func(t *testing.T) {
			defer func() {
				if (recover() != nil) != strings.Contains(c.steps, "panic") {
					t.Error("the panic was not passed on")
				}
				expectCounts(t, instance, c.wanted)
			}()
			request := httptest.NewRequest(http.MethodGet, c.path, nil)
			if request.Header.Set("User-Agent", c.agent); c.hasLeft {
				request = request.WithContext(ended)
			}
			handler.ServeHTTP(httptest.NewRecorder(), request)
		})
	}
}

func TestHijackEndsTheRequest(t *testing.T) {
	instance, done := startLocal(t, Config{}), make(chan bool)
	handler := instance.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		connection, _, _ := w.(http.Hijacker).Hijack()
		expectCounts(t, instance, traffic{Requests: 1})
		connection.Close()
	}))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer close(done)
		handler.ServeHTTP(w, r)
	}))
	defer server.Close()
	_, _ = server.Client().Get(server.URL)
	<-done
	expectCounts(t, instance, traffic{Requests: 1})
}
