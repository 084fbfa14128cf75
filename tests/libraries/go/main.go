// The Go subject of conformance.py. driver.py describes its behavior.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	raftkv "raftkv.example/raftkv.git/clients/go"
)

func apply(settings *raftkv.Settings) error {
	var values struct{ V string }
	if err := settings.Decode(&values); err != nil {
		return err
	}
	if _, err := os.Stat("refuse-" + values.V); err == nil {
		return errors.New("refused\x00" + strings.Repeat("é", 2000))
	}
	_, _ = os.ReadFile("slow") // a named pipe, if it exists
	fmt.Println(values.V)
	return nil
}

func main() {
	port, _ := strconv.Atoi(os.Args[2])
	ttl, _ := time.ParseDuration(os.Args[3] + "s")
	instance, err := raftkv.Start(context.Background(), raftkv.Config{
		App: os.Args[1], Port: port, TTL: ttl, Apply: apply, CacheFile: "cache", Tags: []string{"blue"},
	})
	if err != nil {
		log.Fatal(err)
	}
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		switch commands.Text() {
		case "record":
			instance.Record(250*time.Millisecond, false)
			instance.Record(500*time.Millisecond, true)
		case "critical":
			instance.SetHealth(errors.New("as told"))
		default:
			instance.SetHealth(nil)
		}
	}
	if err := instance.Close(context.Background()); err != nil {
		log.Print(err)
	}
}
