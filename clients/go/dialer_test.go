package raftkv

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"net"
	"testing"
	"time"
)

func TestFailuresVisitEveryAddressAlthoughTheResolverReordersThem(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	d, addresses, visited := dialer{}, []string{"a", "b", "c", "d", "e"}, map[string]bool{}
	for range addresses {
		random.Shuffle(len(addresses), func(a, b int) { addresses[a], addresses[b] = addresses[b], addresses[a] })
		first := d.order(addresses)[0]
		if again := d.order(nil); again[0] != first || len(again) != len(addresses) {
			t.Fatalf("moved from %s to %s without a failure", first, again)
		}
		visited[first] = true
		d.skipAddress()
	}
	if len(visited) != len(addresses) {
		t.Fatal(visited)
	}
}

func TestDialPassesRefusalsAndOutlastsTheResolver(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	answer := []string{"127.0.0.1", "not an address"} // the second fails without a packet
	d := dialer{lookup: func(context.Context, string) ([]string, error) {
		return answer, errors.New("no such host")
	}}
	for range 3 {
		connection, err := d.dial(context.Background(), "tcp", fmt.Sprint("nodes:", listener.Addr().(*net.TCPAddr).Port))
		if err != nil || d.current != "127.0.0.1" {
			t.Fatal(d.current, err)
		}
		connection.Close()
		d.skipAddress()
		answer = nil
	}
	d.addresses = nil
	_, err = d.dial(context.Background(), "tcp", "nodes:1")
	expectError(t, err, "no such host")
}

func TestCloseLeavesTimeForTheNextServer(t *testing.T) {
	s := newScript(t)
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer hung.Close()
	s.config.Servers = []string{hung.Addr().String(), s.config.Servers[0]}
	instance := &Instance{config: s.config}
	if err := instance.config.complete(); err != nil {
		t.Fatal(err)
	}
	f := newFollower(instance, true)
	f.cluster.connect(0)
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Second)
	defer cancel()
	if err := f.leave(ctx); err != nil {
		t.Fatal(err)
	}
	s.awaitStatus("stopped")
}
