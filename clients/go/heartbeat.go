package raftkv

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
)

type heartbeat struct {
	Instance, Node        string
	Incarnation, Sequence int64
	TTL                   string
	Service               service
	Received              string
	Traffic               *traffic `json:",omitempty"`
	state
}

type service struct {
	Port    int               `json:",omitempty"`
	Address string            `json:",omitempty"`
	Tags    []string          `json:",omitempty"`
	Meta    map[string]string `json:",omitempty"`
	Checks  []map[string]any  `json:",omitempty"`
}

type state struct {
	Status, Output, Applied string
	rejection
	started      string // the ID of the first version that this process applied
	isRestarting bool
}

type rejection struct {
	Rejected, Reason, Detail string `json:",omitempty"`
}

type reply struct {
	Version       *version
	Document      json.RawMessage
	Stable        string
	RevertAfterMs int64
}

func (f *follower) sendHeartbeat(ctx context.Context, token string, waits bool) (result reply, err error) {
	target := url.URL{Path: "/v1/apps/heartbeat/" + f.config.App}
	if !waits {
		target.RawQuery = "wait=0s"
	}
	var process []string
	if f.request.started != "" {
		process = append(process, "started="+f.request.started)
	}
	if f.revert.candidate != "" {
		process = append(process, "reverted="+f.revert.candidate)
	}
	header := http.Header{}
	if len(process) > 0 {
		header.Set("X-Raftkv-Process", strings.Join(process, ", "))
	}
	f.request.Sequence++
	response, err := f.cluster.send(ctx, request{http.MethodPut, target.String(), token, header, f.request}, &result)
	if warning := response.Get("X-Raftkv-Warning"); err == nil && warning != f.warning {
		if f.warning = warning; warning != "" {
			f.instance.log(errors.New(warning))
		}
	}
	if err == nil && result.Version != nil && !isVersion(*result.Version, result.Document) {
		err = errors.New("the response has no valid document")
	}
	return result, err
}
