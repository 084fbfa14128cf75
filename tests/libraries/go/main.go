// The Go subject of conformance.py. driver.py describes its behavior.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	raftkv "raftkv.example/raftkv.git/clients/go"
)

var home, _ = os.Getwd()

type values struct {
	V  string
	DB struct{ Password string }
}

func exists(name string) bool {
	_, err := os.Stat(filepath.Join(home, name))
	return err == nil
}

// awaitPipe returns at once unless the named pipe exists.
func awaitPipe(name string) { _, _ = os.ReadFile(filepath.Join(home, name)) }

var hasApplied bool

func apply(settings *raftkv.Settings) error {
	var it values
	if err := settings.Decode(&it); err != nil {
		return err
	}
	switch {
	case exists("refuse-" + it.V):
		return errors.New("refused\x00" + strings.Repeat("é", 2000))
	case exists("quote-" + it.V):
		return fmt.Errorf("bad value %q in %s", it.DB.Password, it.DB.Password)
	case exists("abort-" + it.V):
		runtime.Goexit()
	case exists("restart-"+it.V) && hasApplied:
		return raftkv.ErrRestartRequired
	}
	awaitPipe("slow")
	hasApplied = true
	fmt.Println(it.V)
	return nil
}

func restart() {
	fmt.Println("restart")
	os.Exit(0)
}

func respond(w http.ResponseWriter, r *http.Request) {
	switch status, err := strconv.Atoi(r.URL.Path[1:]); {
	case err == nil:
		w.WriteHeader(status)
	case r.URL.Path == "/raise":
		panic("as told")
	case r.URL.Path == "/slow":
		awaitPipe("slow-request")
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func leave(ctx context.Context, instance *raftkv.Instance) {
	if err := instance.Close(ctx); err != nil {
		log.Print(err)
	}
}

func obey(instance *raftkv.Instance, line string) {
	switch command, argument, _ := strings.Cut(line, " "); command {
	case "record":
		instance.Record(250*time.Millisecond, false)
		instance.Record(500*time.Millisecond, true)
	case "chdir":
		fmt.Println(must("moved", os.Chdir("/")))
	case "push":
		if instance.Push(map[string]string{"v": argument}) != nil {
			fmt.Println("rejected")
		}
	case "critical":
		instance.SetHealth(errors.New("as told"))
	default:
		instance.SetHealth(nil)
	}
}

func main() {
	config := raftkv.Config{
		App: os.Args[1], Port: must(strconv.Atoi(os.Args[2])), TTL: must(time.ParseDuration(os.Args[3] + "s")),
		CacheFile: "cache", Tags: []string{"blue"}, Counts: os.Getenv("COUNTS") != "", Address: os.Getenv("ADDRESS"),
		ApplyTimeout: must(time.ParseDuration("0" + os.Getenv("APPLY_TIMEOUT") + "s")),
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	start := raftkv.Start
	switch os.Getenv("MODE") {
	case "read":
		var it values
		err := must(raftkv.Read(ctx, config)).Decode(&it)
		fmt.Println(must(it.V, err))
		return
	case "follow":
		start = raftkv.Follow
	case "local":
		config.LocalFile = "local.json"
	}
	config.Apply, config.Restart = apply, restart
	instance := must(start(ctx, config))
	if config.Counts {
		listener := must(net.Listen("tcp", "127.0.0.1:"+os.Args[2]))
		go func() { log.Fatal(http.Serve(listener, instance.Middleware(http.HandlerFunc(respond)))) }()
	}
	go func() {
		<-ctx.Done()
		stop()
		leave(ctx, instance)
		fmt.Println("draining")
	}()
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		obey(instance, commands.Text())
	}
	leave(context.Background(), instance)
}
