// locks_clients: contenders for one lock, at RaftKV over HTTP, or at Consul or etcd through their Go clients.
//
//	locks_clients -system raftkv|consul|etcd -key NAME -contenders N -hold DURATION HOST:PORT...
//
// Each contender has its own session and connection, and asks again as soon as it has released the lock.
// Each line of input is answered with the turns so far and the longest wait since the previous line, in ms.
// A wait that is still in progress counts too. Any error, or a second holder: exit 1.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	consul "github.com/hashicorp/consul/api"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const sessionTTLSeconds = 600 // no renewal falls into a measurement

var (
	system     = flag.String("system", "raftkv", "of the servers")
	key        = flag.String("key", "lock", "name of the lock")
	contenders = flag.Int("contenders", 50, "dealt out to the addresses")
	hold       = flag.Duration("hold", 10*time.Millisecond, "length of a turn")
)

var tally struct {
	sync.Mutex
	turns        int
	isHeld       bool
	longest      time.Duration
	waitingSince map[int]time.Time
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func etcdLock(address string) (acquire, release func()) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{address}})
	must(err)
	session, err := concurrency.NewSession(client, concurrency.WithTTL(sessionTTLSeconds))
	must(err)
	mutex := concurrency.NewMutex(session, *key)
	return func() { must(mutex.Lock(context.Background())) }, func() { must(mutex.Unlock(context.Background())) }
}

func consulLock(address string) (acquire, release func()) {
	client, err := consul.NewClient(&consul.Config{Address: address})
	must(err)
	session, _, err := client.Session().CreateNoChecks(&consul.SessionEntry{TTL: fmt.Sprint(sessionTTLSeconds, "s")}, nil)
	must(err)
	lock, err := client.LockOpts(&consul.LockOptions{Key: *key, Session: session})
	must(err)
	return func() { _, err := lock.Lock(nil); must(err) }, func() { must(lock.Unlock()) }
}

func raftkvLock(address string) (acquire, release func()) {
	client := &http.Client{Transport: &http.Transport{}}
	put := func(path, body string) []byte {
		request, err := http.NewRequest("PUT", "http://"+address+"/v1/"+path, strings.NewReader(body))
		must(err)
		response, err := client.Do(request)
		must(err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		must(err)
		if response.StatusCode != http.StatusOK || strings.HasPrefix(string(text), "false") {
			log.Fatalf("%s: %s: %s %s", path, response.Status, text, response.Header.Get("X-Raftkv-Warning"))
		}
		return text
	}
	var session struct{ ID string }
	must(json.Unmarshal(put("session/create", fmt.Sprintf(`{"TTL":"%ds","Checks":[]}`, sessionTTLSeconds)), &session))
	return func() { put("kv/"+*key+"?queue=10m&acquire="+session.ID, "") },
		func() { put("kv/"+*key+"?release="+session.ID, "") }
}

func noteWait(since time.Time) {
	if wait := time.Since(since); wait > tally.longest {
		tally.longest = wait
	}
}

func contend(number int, acquire, release func()) {
	for {
		tally.Lock()
		tally.waitingSince[number] = time.Now()
		tally.Unlock()
		acquire()

		tally.Lock()
		if tally.isHeld {
			log.Fatal("the lock has two holders")
		}
		tally.isHeld = true
		noteWait(tally.waitingSince[number])
		delete(tally.waitingSince, number)
		tally.Unlock()
		time.Sleep(*hold)

		tally.Lock()
		tally.isHeld = false
		tally.turns++
		tally.Unlock()
		release()
	}
}

func main() {
	flag.Parse()
	if flag.NArg() == 0 {
		log.Fatal("no address is given")
	}
	connect := map[string]func(string) (func(), func()){
		"raftkv": raftkvLock, "consul": consulLock, "etcd": etcdLock}[*system]
	tally.waitingSince = map[int]time.Time{}
	start := make(chan struct{})
	for number := 0; number < *contenders; number++ {
		acquire, release := connect(flag.Arg(number % flag.NArg()))
		go func(number int) {
			<-start
			contend(number, acquire, release)
		}(number)
	}
	close(start)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		tally.Lock()
		for _, since := range tally.waitingSince {
			noteWait(since)
		}
		fmt.Println(tally.turns, tally.longest.Milliseconds())
		tally.longest = 0
		tally.Unlock()
	}
}
