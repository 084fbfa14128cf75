package raftkv

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"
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

// A node of release 0.4.0 refuses the newer counts. They are left out for a while, after which it may have been upgraded.
const basicPeriod = time.Minute

type basicHeartbeat struct {
	heartbeat
	Traffic basicTraffic
}

type basicTraffic struct {
	Requests, Errors uint64
	Seconds          float64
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
	send := func() error {
		f.request.Sequence++
		var body any = f.request
		if counts := f.request.Traffic; counts != nil && time.Now().Before(f.basicUntil) {
			body = basicHeartbeat{f.request, basicTraffic{counts.Requests, counts.Errors, counts.Seconds}}
		}
		response, err := f.cluster.send(ctx, request{http.MethodPut, target.String(), token, header, body}, &result)
		if warning := response.Get("X-Raftkv-Warning"); err == nil && warning != f.warning {
			if f.warning = warning; warning != "" {
				f.instance.log(errors.New(warning))
			}
		}
		return err
	}
	hasNewCounts := f.request.Traffic != nil && !time.Now().Before(f.basicUntil)
	var refusal *StatusError
	if err = send(); hasNewCounts && errors.As(err, &refusal) && refusal.Status == http.StatusBadRequest {
		f.basicUntil = time.Now().Add(basicPeriod)
		err = send()
	}
	if err == nil && result.Version != nil && !isVersion(*result.Version, result.Document) {
		err = errors.New("the response has no valid document")
	}
	return result, err
}
