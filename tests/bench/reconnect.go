// Usage: reconnect CA_FILE HOST:PORT CLIENTS
//
// Opens CLIENTS connections at once, each with a full TLS handshake and one request, and keeps them open until all
// have finished. Prints the elapsed seconds and the number of clients without a response. No client retries.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"
)

type client struct {
	link *tls.Conn
	err  error
}

func (c *client) request(address string, config *tls.Config, deadline time.Time) (err error) {
	if c.link, err = tls.DialWithDialer(&net.Dialer{Deadline: deadline}, "tcp", address, config); err != nil {
		return err
	}
	c.link.SetDeadline(deadline)
	fmt.Fprintf(c.link, "GET /v1/status/leader HTTP/1.1\r\nHost: %s\r\n\r\n", address)
	response, err := http.ReadResponse(bufio.NewReaderSize(c.link, 512), nil)
	if err == nil && response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return err
}

func main() {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	ca, _ := os.ReadFile(os.Args[1])
	count, err := strconv.Atoi(os.Args[3])
	if err != nil || !config.RootCAs.AppendCertsFromPEM(ca) {
		log.Fatal("usage: reconnect CA_FILE HOST:PORT CLIENTS")
	}
	clients := make([]client, count)
	var pending sync.WaitGroup
	pending.Add(count)
	start := time.Now()
	for i := range clients {
		go func(c *client) {
			defer pending.Done()
			c.err = c.request(os.Args[2], config, start.Add(time.Minute))
		}(&clients[i])
	}
	pending.Wait()
	failures := 0
	for _, c := range clients {
		if c.err != nil {
			if failures++; failures == 1 {
				log.Print("first failure: ", c.err)
			}
		}
	}
	fmt.Println(time.Since(start).Seconds(), failures)
}
