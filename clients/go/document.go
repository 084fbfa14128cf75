package raftkv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// getDocument reads the stable version. The header of the response is also returned with a 304.
func (f *follower) getDocument(ctx context.Context, token, query string, header http.Header) (*Settings, http.Header, error) {
	target := url.URL{Path: "/v1/app/" + f.config.App, RawQuery: query}
	var document json.RawMessage
	header, err := f.cluster.send(ctx, request{http.MethodGet, target.String(), token, header, nil}, &document)
	if err != nil {
		return nil, header, err
	}
	number, err := strconv.ParseUint(header.Get("X-Raftkv-App-Version"), 10, 64)
	v := version{header.Get("X-Raftkv-App-Version-Id"), number}
	if err != nil || !isVersion(v, document) {
		return nil, header, errors.New("the response has no valid document")
	}
	return &Settings{v, document}, header, nil
}

// watchStable takes the place of a heartbeat for a program that does not register. Like a heartbeat,
// it returns a version only if that differs from the one received last.
func (f *follower) watchStable(ctx context.Context, token string, waits bool) (reply, error) {
	query, header := "", http.Header{}
	if received := f.request.Received; received != "" {
		header.Set("If-None-Match", `"`+received+`"`)
		if waits && f.index > 0 {
			query = fmt.Sprintf("index=%d&wait=%dms", f.index, f.config.TTL.Milliseconds()/3)
		}
	}
	settings, header, err := f.getDocument(ctx, token, query, header)
	f.index, _ = strconv.ParseUint(header.Get("X-Consul-Index"), 10, 64)
	var refusal *StatusError
	isUnchanged := errors.As(err, &refusal) && refusal.Status == http.StatusNotModified && f.request.Received != ""
	switch {
	case isUnchanged || (err == nil && settings.ID() == f.request.Received):
		return reply{Stable: f.request.Received}, nil
	case err != nil:
		return reply{}, err
	}
	return reply{Version: &settings.version, Document: settings.document, Stable: settings.ID()}, nil
}
