// Simulates instances of apps for fleet.py. Each has its own TLS connection, and sends the requests of
// `raftkv app run --file FILE --signal HUP` with the same intervals, timeouts and retries.
//
// The first line of standard input is the configuration. Each further line prints the counters.
package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net"
	"net/http"
	"os"
	"sync"
	"time"
)

const (
	ttl            = 15 * time.Second
	connectTimeout = 2 * time.Second
	requestTimeout = 3 * time.Second
	readInterval   = 50 * time.Millisecond
	debounce       = 500 * time.Millisecond
	readBackoffMax = 4 * time.Second
	hostSize       = 10 // instances
)

var config struct {
	Nodes   []string
	Tokens  []string // one for each app
	Port    int
	Numbers []int // of the instances in this process
	Rate    int   // of all processes together, in started instances per second
}

var counters struct {
	sync.Mutex
	Started, Connected, Handshakes, Reads, RolledBack int
	Failures                                          map[string]int // by cause
	LongestGap                                        float64        // seconds between two acknowledged TTL updates of an instance
	Crashed                                           []string       // IDs of the instances that got a bad version
}

func count(update func()) {
	counters.Lock()
	defer counters.Unlock()
	update()
}

func backoff(failures int, limit time.Duration) time.Duration {
	if failures < 5 && 250*time.Millisecond<<failures < limit {
		limit = 250 * time.Millisecond << failures
	}
	return limit/2 + time.Duration(rand.Int63n(int64(limit/2)))
}

type response struct {
	*http.Response
	body []byte
}

type client struct {
	token  string
	order  []int // of the nodes, beginning with the current one
	tls    *tls.Config
	conn   *tls.Conn
	reader *bufio.Reader
}

// A real instance has a CPU of its own. Here, thousands of simultaneous handshakes would delay each other and
// the connected instances of the process until all of them time out. The wait still counts against the TTL.
var connecting = make(chan bool, 100)

func (c *client) exchange(request string, timeout time.Duration) (r response, err error) {
	if c.conn == nil {
		dialer := net.Dialer{Timeout: connectTimeout, KeepAlive: -1}
		connecting <- true
		c.conn, err = tls.DialWithDialer(&dialer, "tcp", config.Nodes[c.order[0]], c.tls)
		<-connecting
		if err != nil {
			return
		}
		count(func() { counters.Handshakes++; counters.Connected++ })
		c.reader = bufio.NewReader(c.conn)
	}
	c.conn.SetDeadline(time.Now().Add(timeout))
	if _, err = io.WriteString(c.conn, request); err != nil {
		return
	}
	if r.Response, err = http.ReadResponse(c.reader, nil); err == nil {
		r.body, err = io.ReadAll(r.Body)
	}
	return
}

func (c *client) cause(r response, err error, wait time.Duration) string {
	switch {
	case err == nil:
		return r.Status
	case !os.IsTimeout(err):
		return "closed or refused"
	case c.conn == nil:
		return "connect timeout"
	case wait > 0:
		return "blocking read timeout"
	}
	return "request timeout"
}

// call returns nil after a temporary failure. A request that does not block is tried on each node.
func (c *client) call(target, header, body string, wait time.Duration) *response {
	request := fmt.Sprintf("%s HTTP/1.1\r\nHost: raftkv\r\nX-Consul-Token: %s\r\n%sContent-Length: %d\r\n\r\n%s",
		target, c.token, header, len(body), body)
	for range config.Nodes {
		r, err := c.exchange(request, requestTimeout+wait+wait/16)
		if err == nil && r.StatusCode < 400 {
			return &r
		}
		count(func() { counters.Failures[c.cause(r, err, wait)]++ })
		if err == nil && r.StatusCode < 500 && r.StatusCode != http.StatusTooManyRequests {
			log.Fatalf("%s: %s: %s", target, r.Status, r.body)
		}
		if err == nil && !bytes.HasPrefix(r.body, []byte("No cluster leader")) &&
			!bytes.HasPrefix(r.body, []byte("this node")) {
			break
		}
		if c.conn != nil {
			c.conn.Close()
			count(func() { counters.Connected-- })
		}
		c.conn = nil
		c.order = append(c.order[1:], c.order[0])
		if wait > 0 {
			break
		}
	}
	return nil
}

type instance struct {
	client
	app, id, host, check                    string
	index, etag, offered, applied, rejected string
	isReportDue, isDown                     bool
	readFailures, writeFailures             int
	document                                []byte // offered, and not yet applied
	readDue, applyDue, updateDue, updated   time.Time
}

func (it *instance) put(path, body string) bool {
	return it.call("PUT /v1/"+path, "", body, 0) != nil
}

func (it *instance) read(wait time.Duration) bool {
	target, header := "GET /v1/app/"+it.app, ""
	if it.etag != "" {
		target += "?instance=" + it.id + "&node=" + it.host
		header = "If-None-Match: " + it.etag + "\r\n"
	}
	if it.index == "" {
		wait = 0
	} else {
		target += fmt.Sprintf("&index=%s&wait=%dms", it.index, wait.Milliseconds()+1)
	}
	it.readDue = time.Now().Add(readInterval)
	r := it.call(target, header, "", wait)
	if r == nil {
		it.readFailures++
		it.index, it.readDue = "", time.Now().Add(backoff(it.readFailures, readBackoffMax))
		return false
	}
	count(func() { counters.Reads++ })
	it.index, it.etag = r.Header.Get("X-Consul-Index"), r.Header.Get("Etag")
	if it.readFailures > 0 {
		it.isReportDue, it.updateDue, it.readFailures = true, time.Now(), 0
	}
	if version := r.Header.Get("X-Raftkv-App-Version-Id"); version != it.offered {
		it.offered, it.document, it.applyDue = version, r.body, time.Now().Add(debounce)
	}
	return true
}

// A document with the setting "crash" ends the program, which then starts with its previous version.
func (it *instance) apply() {
	if bytes.Contains(it.document, []byte(`"crash"`)) {
		it.rejected, it.isDown = it.offered, true
		count(func() { counters.Crashed = append(counters.Crashed, it.id) })
	} else if it.offered != it.applied {
		it.applied, it.rejected = it.offered, ""
	} else if it.rejected != "" {
		count(func() { counters.RolledBack++ })
	}
	it.document, it.isReportDue, it.updateDue = nil, true, time.Now()
}

func (it *instance) report() bool {
	body := fmt.Sprintf(`{"Instance":%q,"Node":%q,"Applied":%q`, it.id, it.host, it.applied)
	if it.rejected != "" {
		body += fmt.Sprintf(`,"Rejected":%q,"Reason":"exited"`, it.rejected)
	}
	return it.put("apps/report/"+it.app, body+"}")
}

// The wrapper reads its check before each update, to find out whether another process has taken over.
func (it *instance) readOwner() {
	it.call("GET /v1/agent/checks?node="+it.host+"&filter=ServiceID%3D%3D%60"+it.id+"%60", "", "", 0)
}

func (it *instance) update() bool {
	it.isReportDue = it.isReportDue && !it.report()
	sent, status := time.Now(), "pass"
	if it.isDown {
		status = "fail"
	}
	it.readOwner()
	isUpdated := it.put("agent/check/"+status+"/"+it.check+"?node="+it.host, "")
	if isUpdated {
		count(func() {
			if gap := time.Since(it.updated).Seconds(); !it.updated.IsZero() && gap > counters.LongestGap {
				counters.LongestGap = gap
			}
		})
		it.updated, it.isDown = time.Now(), false
	}
	if isUpdated && !it.isReportDue {
		it.updateDue, it.writeFailures = sent.Add(ttl/3), 0
	} else {
		it.writeFailures++
		it.updateDue = time.Now().Add(backoff(it.writeFailures, requestTimeout))
	}
	return isUpdated
}

func retry(attempt func() bool) {
	for failures := 1; !attempt(); failures++ {
		time.Sleep(backoff(failures, requestTimeout))
	}
}

func (it *instance) start(address net.IP) {
	service := fmt.Sprintf(`{"Name":%q,"ID":%q,"Address":%q,"Port":%d,"Check":{"CheckID":%q,`+
		`"Name":"raftkv app run","Notes":"run-%016x","TTL":%q,"DeregisterCriticalServiceAfter":"1m"}}`,
		it.app, it.id, address, config.Port, it.check, rand.Uint64(), ttl)
	// The wrapper has no session. This one shows whether the check has ever been critical: see fleet.py.
	session := fmt.Sprintf(`{"Name":%q,"Node":%q,"NodeChecks":[],"ServiceChecks":[{"ID":%q}]}`,
		it.id, it.host, it.check)

	retry(func() bool { return it.read(0) })
	it.apply()
	it.readOwner()
	retry(func() bool {
		return it.put("agent/service/register?replace-existing-checks=true&node="+it.host, service)
	})
	retry(it.update)
	retry(func() bool { return it.put("session/create", session) })
	count(func() { counters.Started++ })
}

func simulate(number int) {
	app := number % len(config.Tokens)
	it := instance{app: fmt.Sprint("app-", app), id: fmt.Sprint("instance-", number),
		host: fmt.Sprint("host-", number/hostSize)}
	it.check = "service:" + it.id + ":heartbeat"
	// The instances share the CPUs with the nodes, so they skip the verification and use Go's fastest curve.
	it.client = client{token: config.Tokens[app], order: rand.Perm(len(config.Nodes)),
		tls: &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.CurveP256},
			ClientSessionCache: tls.NewLRUClientSessionCache(1)}}

	time.Sleep(time.Duration(number) * time.Second / time.Duration(config.Rate))
	it.start(net.IPv4(127, byte(1+number>>16), byte(number>>8), byte(number)))
	for {
		wait, rest := time.Until(it.updateDue), time.Until(it.readDue)
		if it.document != nil && it.applyDue.Before(it.updateDue) {
			wait = time.Until(it.applyDue)
		}
		switch {
		case it.document != nil && time.Until(it.applyDue) <= 0:
			it.apply()
		case wait <= 0:
			it.update()
		case rest <= 0:
			it.read(wait)
		case rest < wait:
			time.Sleep(rest)
		default:
			time.Sleep(wait)
		}
	}
}

func main() {
	input := json.NewDecoder(os.Stdin)
	if err := input.Decode(&config); err != nil {
		log.Fatal("invalid configuration: ", err)
	}
	rand.Seed(int64(os.Getpid()))
	counters.Crashed, counters.Failures = []string{}, map[string]int{}
	for _, number := range config.Numbers {
		go simulate(number)
	}
	for input.Decode(new(any)) == nil {
		count(func() { json.NewEncoder(os.Stdout).Encode(&counters) })
	}
}
