// Simulates instances of apps for fleet.py. Each has its own TLS connection, and sends heartbeats with the
// timeouts and retries of docs/reference/heartbeats.md.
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
	"strconv"
	"sync"
	"syscall"
	"time"
)

const (
	ttl      = 15 * time.Second
	interval = ttl / 3
	timeout  = interval + ttl/5 // of a request, including its handshake
	hostSize = 10               // instances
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
	Started, Connected, Handshakes, Requests, RolledBack int

	Failures   map[string]int // by cause
	LongestGap float64        // seconds between two acknowledged heartbeats of an instance
	Crashed    []string       // IDs of the instances that got a bad version
}

func count(update func()) {
	counters.Lock()
	defer counters.Unlock()
	update()
}

func backoff(failures int) time.Duration {
	limit := ttl / 5
	if failures < 5 {
		limit = 125 * time.Millisecond << failures
	}
	return limit/2 + time.Duration(rand.Int63n(int64(limit/2)))
}

type response struct {
	*http.Response
	body []byte
}

// A real instance has a CPU of its own, but here thousands of handshakes can delay a goroutine for seconds.
// A read on a socket therefore times out only if the node's data has not arrived.
type socket struct{ *net.TCPConn }

func (s socket) Read(data []byte) (int, error) {
	size, err := s.TCPConn.Read(data)
	if os.IsTimeout(err) {
		if raw, rawErr := s.SyscallConn(); rawErr == nil {
			raw.Control(func(fd uintptr) {
				if got, _ := syscall.Read(int(fd), data); got > 0 {
					size, err = got, nil
				}
			})
		}
	}
	return size, err
}

type client struct {
	token    string
	order    []int // of the nodes, beginning with the current one
	tls      *tls.Config
	conn     *tls.Conn
	reader   *bufio.Reader
	failures int // consecutive

	isEstablished bool // the connection has had a response
}

func (c *client) connect(deadline time.Time) error {
	dialer := net.Dialer{Deadline: deadline, KeepAlive: -1}
	plain, err := dialer.Dial("tcp", config.Nodes[c.order[0]])
	if err != nil {
		return err
	}
	conn := tls.Client(socket{plain.(*net.TCPConn)}, c.tls)
	conn.SetReadDeadline(deadline)
	if err := conn.Handshake(); err != nil {
		plain.Close()
		return err
	}
	count(func() { counters.Handshakes++; counters.Connected++ })
	c.conn, c.reader, c.isEstablished = conn, bufio.NewReader(conn), false
	return nil
}

func (c *client) exchange(request string) (r response, err error) {
	deadline := time.Now().Add(timeout)
	if c.conn == nil {
		if err = c.connect(deadline); err != nil {
			return
		}
	}
	c.conn.SetReadDeadline(deadline)
	if _, err = io.WriteString(c.conn, request); err != nil {
		return
	}
	if r.Response, err = http.ReadResponse(c.reader, nil); err == nil {
		r.body, err = io.ReadAll(r.Body)
		c.isEstablished = true
	}
	return
}

func (c *client) cause(r response, err error) string {
	switch {
	case err == nil:
		return fmt.Sprintf("%d %.40s", r.StatusCode, r.body)
	case !os.IsTimeout(err):
		return "closed or refused"
	case c.conn == nil:
		return "connect timeout"
	case !c.isEstablished:
		return "timeout of the first request"
	}
	return "timeout on an established connection"
}

// try returns nil after a temporary failure, when it is time for the next attempt.
func (c *client) try(target, body string) *response {
	r, err := c.exchange(fmt.Sprintf(
		"%s HTTP/1.1\r\nHost: raftkv\r\nX-Consul-Token: %s\r\nContent-Length: %d\r\n\r\n%s",
		target, c.token, len(body), body))
	if err == nil && r.StatusCode < 400 {
		c.failures = 0
		count(func() { counters.Requests++ })
		return &r
	}
	c.failures++
	count(func() { counters.Failures[c.cause(r, err)]++ })
	pause := backoff(c.failures)
	if err != nil || r.StatusCode >= 500 {
		if c.conn != nil {
			c.conn.Close()
			count(func() { counters.Connected-- })
		}
		c.conn, c.order = nil, append(c.order[1:], c.order[0])
	} else if r.StatusCode != http.StatusTooManyRequests {
		log.Fatalf("%s: %s: %s", target, r.Status, r.body)
	} else if seconds, err := strconv.Atoi(r.Header.Get("Retry-After")); err == nil {
		pause = time.Duration(seconds) * time.Second
	}
	time.Sleep(pause)
	return nil
}

// The exported fields are the body of a heartbeat.
type instance struct {
	Instance, Node, Status, Received, Applied string
	Rejected, Reason                          string `json:",omitempty"`
	Incarnation, Sequence                     int64
	Service                                   struct {
		Address string
		Port    int
	}

	client
	app      string
	lastBeat time.Time
}

// A document with the setting "crash" ends the program, which then starts with its previous version.
func (it *instance) apply(version string, document []byte) {
	if it.Rejected != "" && version == it.Applied {
		count(func() { counters.RolledBack++ })
	}
	it.Received, it.Rejected, it.Reason = version, "", ""
	if bytes.Contains(document, []byte(`"crash"`)) {
		it.Rejected, it.Reason, it.Status = version, "exited", "critical"
		count(func() { counters.Crashed = append(counters.Crashed, it.Instance) })
	} else {
		it.Applied = version
	}
}

// beat returns whether the heartbeat was acknowledged without a new version.
func (it *instance) beat(waits bool) bool {
	target := "PUT /v1/apps/heartbeat/" + it.app
	if !waits || it.failures > 0 {
		target += "?wait=0s"
	}
	it.Sequence++
	body, _ := json.Marshal(it)
	r := it.try(target, string(body))
	if r == nil {
		return false
	}
	count(func() {
		if gap := time.Since(it.lastBeat).Seconds(); !it.lastBeat.IsZero() && gap > counters.LongestGap {
			counters.LongestGap = gap
		}
	})
	it.lastBeat, it.Status = time.Now(), "passing"
	var offer struct{ Version *struct{ ID string } }
	if err := json.Unmarshal(r.body, &offer); err != nil {
		log.Fatalf("%s: %s", target, err)
	}
	if offer.Version != nil {
		it.apply(offer.Version.ID, r.body)
	}
	return offer.Version == nil
}

// A real instance has no session. This one shows whether the check has ever been critical: see fleet.py.
func (it *instance) finishStart() {
	session := fmt.Sprintf(
		`{"Name":%q,"Node":%q,"NodeChecks":[],"ServiceChecks":[{"ID":"service:%[1]s"}]}`, it.Instance, it.Node)
	for it.try("PUT /v1/session/create", session) == nil {
	}
	count(func() { counters.Started++ })
}

func (it *instance) run() {
	for !it.beat(false) || it.Applied == "" {
	}
	it.finishStart()
	for {
		it.beat(true)
	}
}

func simulate(number int) {
	app := number % len(config.Tokens)
	it := instance{app: fmt.Sprint("app-", app), Instance: fmt.Sprint("instance-", number),
		Node: fmt.Sprint("host-", number/hostSize), Status: "passing", Incarnation: time.Now().UnixMilli()}
	it.Service.Address = net.IPv4(127, byte(1+number>>16), byte(number>>8), byte(number)).String()
	it.Service.Port = config.Port
	// The instances share the CPUs with the nodes, so they skip the verification and use Go's fastest curve.
	it.client = client{token: config.Tokens[app], order: rand.Perm(len(config.Nodes)),
		tls: &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.CurveP256},
			ServerName: "raftkv", ClientSessionCache: tls.NewLRUClientSessionCache(1)}}

	time.Sleep(time.Duration(number) * time.Second / time.Duration(config.Rate))
	it.run()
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
