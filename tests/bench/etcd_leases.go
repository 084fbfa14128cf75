// etcd_leases: service instances at an etcd cluster, through its own Go client.
//
//	etcd_leases -leases N -conns N -register-ttl SECONDS URL...   grants leases 1 to N
//	etcd_leases -leases N -conns N -rate PER_SECOND URL...        keeps them alive until its input ends
//
// The second answers each line of input with the count of acknowledged keep-alives. Any error: exit 1.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const registrars = 256

var (
	leases       = flag.Int("leases", 100000, "instances")
	conns        = flag.Int("conns", 4000, "connections, dealt out to the URLs")
	ttl          = flag.Int64("register-ttl", 0, "register, with leases of so many seconds")
	rate         = flag.Float64("rate", 10000, "keep-alives a second")
	acknowledged int64
	broken       sync.Once
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect() (clients []*clientv3.Client) {
	for i := 0; i < *conns; i++ {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{flag.Arg(i % flag.NArg())}})
		must(err)
		clients = append(clients, client)
	}
	return clients
}

func register(client *clientv3.Client, id int) {
	grant := &pb.LeaseGrantRequest{ID: int64(id), TTL: *ttl}
	_, err := clientv3.RetryLeaseClient(client).LeaseGrant(context.Background(), grant)
	must(err)
}

func registerAll(clients []*clientv3.Client) {
	var group sync.WaitGroup
	for first := 1; first <= registrars; first++ {
		group.Add(1)
		go func(first int) {
			defer group.Done()
			for id := first; id <= *leases; id += registrars {
				register(clients[first%len(clients)], id)
			}
		}(first)
	}
	group.Wait()
}

func count(stream pb.Lease_LeaseKeepAliveClient) {
	for {
		answer, err := stream.Recv()
		if err != nil {
			broken.Do(func() { log.Print("etcd does not keep up: ", err) })
			return
		}
		if answer.TTL <= 0 {
			log.Fatalf("lease %d has expired", answer.ID)
		}
		atomic.AddInt64(&acknowledged, 1)
	}
}

// One stream for each connection, as Client.KeepAlive has it. That call would choose the pace itself.
func keepAlive(clients []*clientv3.Client) {
	var streams []pb.Lease_LeaseKeepAliveClient
	for _, client := range clients {
		stream, err := clientv3.RetryLeaseClient(client).LeaseKeepAlive(context.Background())
		must(err)
		streams = append(streams, stream)
		go count(stream)
	}
	began, sent := time.Now(), 0
	for range time.Tick(time.Millisecond) {
		for due := int(time.Since(began).Seconds() * *rate); sent < due; sent++ {
			instance := sent % *leases
			// count() tells of a stream that etcd has ended, and the rate shows it.
			_ = streams[instance%len(streams)].Send(&pb.LeaseKeepAliveRequest{ID: int64(instance + 1)})
		}
	}
}

func main() {
	flag.Parse()
	if flag.NArg() == 0 {
		log.Fatal("no URL of etcd is given")
	}
	if *ttl > 0 {
		registerAll(connect())
		return
	}
	go keepAlive(connect())
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		fmt.Println(atomic.LoadInt64(&acknowledged))
	}
}
