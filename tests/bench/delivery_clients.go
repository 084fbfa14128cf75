// delivery_clients blocking|stream|etcd HOST:PORT TARGET COUNT
//
// Starts COUNT clients, each with its own connection, that wait for changes of TARGET: a request target, or a key
// prefix for etcd. Prints the Unix time once all clients have connected, and whenever all have received a change.
package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A client parses only the headers that it needs, because it shares the CPUs with the server.
type client struct {
	connection net.Conn
	reader     *bufio.Reader
}

func connect(address string) client {
	connection, err := net.Dial("tcp", address)
	check(err)
	return client{connection, bufio.NewReaderSize(connection, 8192)}
}

func (c client) line() []byte {
	line, err := c.reader.ReadSlice('\n')
	check(err)
	return bytes.TrimSpace(line)
}

// get reads the response head. The size is -1 for a chunked body.
func (c client) get(target string) (index string, size int) {
	_, err := fmt.Fprintf(c.connection, "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", target)
	check(err)
	if status := c.line(); string(status) != "HTTP/1.1 200 OK" {
		log.Fatalf("%s: %s", target, status)
	}
	size = -1
	for line := c.line(); len(line) > 0; line = c.line() {
		switch name, value, _ := bytes.Cut(line, []byte(": ")); string(name) {
		case "X-Consul-Index":
			index = string(value)
		case "Content-Length":
			size, err = strconv.Atoi(string(value))
			check(err)
		}
	}
	return index, size
}

func (c client) skipBody(size int) {
	if size >= 0 {
		_, err := c.reader.Discard(size)
		check(err)
		return
	}
	for {
		chunk, err := strconv.ParseUint(string(c.line()), 16, 31)
		check(err)
		c.skipBody(int(chunk) + len("\r\n"))
		if chunk == 0 {
			return
		}
	}
}

func followQueries(address, target string, notify func()) {
	c := connect(address)
	for known := "0"; ; {
		index, size := c.get(target + "&index=" + known)
		c.skipBody(size)
		if index != known {
			notify()
		}
		known = index
	}
}

func followStream(address, target string, notify func()) {
	c := connect(address)
	c.get(target)
	for {
		switch string(c.line()) {
		case "event: start", "event: put":
			notify()
		case "event: end":
			log.Fatalf("the stream ended: %s", c.line())
		}
	}
}

func followEtcd(address, prefix string, notify func()) {
	etcd, err := clientv3.NewFromURL(address)
	check(err)
	for response := range etcd.Watch(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify()) {
		check(response.Err())
		notify()
	}
}

func main() {
	follow := map[string]func(string, string, func()){
		"blocking": followQueries, "stream": followStream, "etcd": followEtcd}[os.Args[1]]
	count, err := strconv.ParseInt(os.Args[4], 10, 64)
	check(err)
	connecting := make(chan bool, 16)
	var total atomic.Int64
	for i := int64(0); i < count; i++ {
		connecting <- true
		received := int64(0)
		go follow(os.Args[2], os.Args[3], func() {
			if received++; received == 1 {
				<-connecting
			}
			sum := total.Add(1)
			if received != (sum+count-1)/count {
				log.Fatal("a client received a change twice")
			}
			if sum%count == 0 {
				fmt.Printf("%.6f\n", float64(time.Now().UnixMicro())/1e6)
			}
		})
	}
	select {}
}
