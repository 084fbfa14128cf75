package raftkv

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	dialTimeout = 30 * time.Second // the transport lets a dial outlive its request
	dialStagger = 250 * time.Millisecond
)

// watchedDialer's connections fail when the node's kernel stops acknowledging, however long the TTL
// is. Keepalive alone would not end a connection on which a request is still unacknowledged.
var watchedDialer = net.Dialer{
	KeepAlive: 4 * time.Second,
	Control: func(_, _ string, connection syscall.RawConn) error {
		return connection.Control(func(fd uintptr) { setUserTimeout(syscall.SetsockoptInt, fd) })
	},
}

// setUserTimeout is generic because the type of a socket differs between systems.
func setUserTimeout[Socket ~int | ~uintptr](set func(Socket, int, int, int) error, fd uintptr) {
	const tcpUserTimeout, milliseconds = 18, 8000
	if runtime.GOOS == "linux" {
		_ = set(Socket(fd), syscall.IPPROTO_TCP, tcpUserTimeout, milliseconds)
	}
}

// tlsError is a handshake that failed for another reason than a timeout.
type tlsError struct{ error }

func (e tlsError) Unwrap() error { return e.error }

// dialer connects to one entry of Config.Servers, whose name may stand for several nodes. net.Dialer
// would stay with the first address that accepts connections, as the kernel of a hung node still does.
type dialer struct {
	lookup    func(ctx context.Context, host string) ([]string, error)
	tlsConfig func() (*tls.Config, error)

	mutex     sync.Mutex
	addresses []string // sorted; the last known ones outlast an outage of the resolver
	current   string   // the address of the last connection
	hasFailed bool     // the next connection begins with the successor of current
}

// count returns the number of known addresses.
func (d *dialer) count() int {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return len(d.addresses)
}

func (d *dialer) skipAddress() {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.hasFailed = true
}

// order returns the addresses in the order in which to try them.
func (d *dialer) order(found []string) []string {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if len(found) > 0 {
		d.addresses = slices.Sorted(slices.Values(found))
	}
	if len(d.addresses) == 0 {
		return nil
	}
	first, isKnown := slices.BinarySearch(d.addresses, d.current)
	if d.current == "" {
		first = rand.IntN(len(d.addresses)) // spreads a fleet over the nodes
	} else if d.hasFailed && isKnown {
		first++
	}
	ordered := slices.Concat(d.addresses[first:], d.addresses[:first])
	d.current, d.hasFailed = ordered[0], false
	return ordered
}

func (d *dialer) dial(ctx context.Context, network, hostPort string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	host, port, err := net.SplitHostPort(hostPort)
	if err != nil {
		return nil, err
	}
	found, err := d.lookup(ctx, host)
	addresses := d.order(found)
	if len(addresses) == 0 {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	connection, address, err := dialFirst(ctx, network, addresses, port)
	if err == nil {
		d.mutex.Lock()
		defer d.mutex.Unlock()
		d.current = address
	}
	return connection, err
}

// dialFirst returns the first connection that succeeds. As in RFC 8305, each address gets a head
// start, so that one that drops packets causes only a short delay.
func dialFirst(ctx context.Context, network string, addresses []string, port string) (net.Conn, string, error) {
	type attempt struct {
		connection net.Conn
		address    string
		err        error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, decided := make(chan attempt), make(chan struct{})
	defer close(decided)
	var last attempt
	for running := 0; running+len(addresses) > 0; {
		var nextDue <-chan time.Time
		if len(addresses) > 0 {
			go func(address string) {
				connection, err := watchedDialer.DialContext(ctx, network, net.JoinHostPort(address, port))
				select {
				case results <- attempt{connection, address, err}:
				case <-decided:
					if err == nil {
						connection.Close()
					}
				}
			}(addresses[0])
			running, addresses, nextDue = running+1, addresses[1:], time.After(dialStagger)
		}
		select {
		case <-nextDue:
		case last = <-results:
			if running--; last.err == nil {
				return last.connection, last.address, nil
			}
		}
	}
	return nil, "", last.err
}

func (d *dialer) dialTLS(ctx context.Context, network, hostPort string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	config, err := d.tlsConfig()
	if err != nil {
		return nil, tlsError{err}
	}
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(hostPort)
	}
	plain, err := d.dial(ctx, network, hostPort)
	if err != nil {
		return nil, err
	}
	connection := tls.Client(plain, config)
	if err := connection.HandshakeContext(ctx); err != nil {
		plain.Close()
		if ctx.Err() == nil {
			err = tlsError{err}
		}
		return nil, err
	}
	return connection, nil
}

// tlsCause returns the error of TLS that err wraps, or nil. With TLS 1.3, a server rejects the client's
// certificate only after the handshake, with an alert.
func tlsCause(err error) error {
	var handshake tlsError
	var alert *net.OpError
	switch {
	case errors.As(err, &handshake):
		return handshake.error
	case errors.As(err, &alert) && alert.Op == "remote error":
		return alert.Err
	}
	return nil
}
