package raftkv

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	socketTables    = "/proc/self/net/"
	defaultPortWait = 30 * time.Second
	portPoll        = 200 * time.Millisecond
)

// portWait is limited, because the port may be one that a container engine forwards.
func portWait(address string) time.Duration {
	if _, err := os.Stat(socketTables + "tcp"); err != nil {
		return 0
	}
	if seconds, err := strconv.ParseUint(os.Getenv("RAFTKV_PORT_WAIT"), 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if address != "" && !isHere(address) {
		return 0
	}
	return defaultPortWait
}

// isHere relies on the fact that only an address of this machine can be bound.
func isHere(address string) bool {
	found, _ := net.LookupIP(address)
	for _, ip := range found {
		if trial, err := net.ListenUDP("udp", &net.UDPAddr{IP: ip}); err == nil {
			trial.Close()
			return true
		}
	}
	return false
}

// tableHas reads rows such as "0: 0100007F:1F90 00000000:0000 0A".
func tableHas(name string, port int) bool {
	file, err := os.Open(socketTables + name)
	if err != nil {
		return false
	}
	defer file.Close()
	local := fmt.Sprintf(":%04X 00000000", port)
	rows := bufio.NewScanner(file)
	rows.Scan() // the heading
	for rows.Scan() {
		hasPeer := !strings.Contains(rows.Text(), ":0000 ")
		if !hasPeer && strings.Contains(rows.Text(), local) {
			return true
		}
		if hasPeer && strings.HasPrefix(name, "tcp") { // the listeners come first
			break
		}
	}
	return false
}

func isOpen(port int) bool {
	return tableHas("tcp", port) || tableHas("tcp6", port) || tableHas("udp", port) || tableHas("udp6", port)
}

// holdUntilListening keeps an instance without checks critical until its port is open.
// It must precede the first heartbeat.
func (i *Instance) holdUntilListening() {
	port := i.config.Port
	if port == 0 || len(i.config.Checks) > 0 || isOpen(port) {
		return
	}
	limit := portWait(i.config.Address)
	if limit == 0 {
		return
	}
	i.awaitsPort = true
	go func() {
		for began := time.Now(); !isOpen(port); {
			if i.Settings() == nil { // the program cannot listen before Start returns
				began = time.Now()
			} else if time.Since(began) >= limit {
				i.log(fmt.Errorf("nothing listens on port %d here, but the instance is now offered to callers; "+
					"set Checks or RAFTKV_PORT_WAIT", port))
				break
			}
			select {
			case <-time.After(portPoll):
			case <-i.background.Done():
				return
			}
		}
		i.update(func() { i.awaitsPort = false })
	}()
}
