package raftkv

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"time"
)

const (
	maxBodySize  = 4 << 20
	loginTimeout = 10 * time.Second // a server may need 5 seconds to fetch the issuer's keys
)

// errCredentials marks a token file or login file that is unusable.
var errCredentials = errors.New("cannot read the token file or login file")

// StatusError is a response with another status than 200.
type StatusError struct {
	Status int
	Body   string
	header http.Header
}

func (e *StatusError) Error() string { return fmt.Sprintf("status %d: %.300s", e.Status, e.Body) }

// cluster sends authenticated requests to one server at a time. It is not safe for concurrent use.
type cluster struct {
	config     *Config
	client     *http.Client
	dialers    []*dialer // one for each server
	server     int
	id         string // of the cluster that responded last
	loginToken string
	renewAt    time.Time // zero if loginToken does not expire
}

type request struct {
	method, path, token string
	header              http.Header
	body                any
}

func newCluster(config *Config) *cluster {
	c := &cluster{config: config}
	for range config.Servers {
		lookup := net.DefaultResolver.LookupHost
		c.dialers = append(c.dialers, &dialer{lookup: lookup, tlsConfig: config.tlsConfig})
	}
	c.connect(rand.IntN(len(config.Servers)))
	return c
}

// connect begins with an empty pool, so that no request uses a connection that was still being opened.
func (c *cluster) connect(server int) {
	c.server, c.client = server, &http.Client{
		Transport: &http.Transport{DialContext: c.dialers[server].dial, DialTLSContext: c.dialers[server].dialTLS},
		// A redirect would pass the token to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// nextServer gives up the connection even if there is only one address, which may be a load balancer's.
func (c *cluster) nextServer() {
	c.client.CloseIdleConnections()
	c.dialers[c.server].skipAddress()
	c.connect((c.server + 1) % len(c.dialers))
}

// roundSize returns the number of attempts that reach every known address of every server.
func (c *cluster) roundSize() int {
	most := 1
	for _, dialer := range c.dialers {
		if count := dialer.count(); count > most {
			most = count
		}
	}
	return most * len(c.dialers)
}

func (c *cluster) serverName() string {
	_, name, _ := strings.Cut(c.config.Servers[c.server], "://")
	return name[strings.LastIndex(name, "@")+1:] // without a proxy's credentials
}

// jitter returns a random time between half of limit and limit.
func jitter(limit time.Duration) time.Duration {
	return limit/2 + rand.N(limit/2+1)
}

// send decodes the body of a 200 into result. It returns the header of any response.
func (c *cluster) send(ctx context.Context, r request, result any) (_ http.Header, err error) {
	var data []byte
	if r.body != nil {
		if data, err = json.Marshal(r.body); err != nil {
			return nil, err
		}
	}
	outgoing, err := http.NewRequestWithContext(ctx, r.method, c.config.Servers[c.server]+r.path, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	maps.Copy(outgoing.Header, r.header)
	if r.token != "" {
		outgoing.Header.Set("X-Consul-Token", r.token)
	}
	response, err := c.client.Do(outgoing)
	if c.config.impliesHTTPS && tlsCause(err) != nil {
		return nil, fmt.Errorf("%w; with a token, an address without a scheme means HTTPS: set RAFTKV_CA to the "+
			"cluster's ca.pem, or write http://HOST:8500 to send the token unencrypted", err)
	}
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if data, err = io.ReadAll(io.LimitReader(response.Body, maxBodySize)); err != nil {
		return nil, err
	}
	if id := response.Header.Get("X-Raftkv-Cluster"); id != "" {
		c.id = id
	}
	if response.StatusCode != http.StatusOK {
		text := strings.TrimSpace(string(data))
		if text == "ACL not found" {
			c.renewAt = time.Now()
		}
		return response.Header, &StatusError{response.StatusCode, text, response.Header}
	}
	return response.Header, json.Unmarshal(data, result)
}

func readSecret(path string) (string, error) {
	data, err := readFile(path)
	if err != nil {
		return "", fmt.Errorf("%w: %v", errCredentials, errors.Unwrap(err)) // the path may be a misplaced secret
	}
	words := strings.Fields(string(data))
	if len(words) != 1 {
		return "", fmt.Errorf("%w: %s must contain a token and nothing else", errCredentials, path)
	}
	return words[0], nil
}

// presentToken returns the token that is available without a login.
func (c *cluster) presentToken() (string, error) {
	switch {
	case c.config.Token != "":
		return c.config.Token, nil
	case c.config.TokenFile != "":
		return readSecret(c.config.TokenFile)
	}
	return c.loginToken, nil
}

// token returns the token for the next request, and logs in if that is due.
func (c *cluster) token(ctx context.Context) (string, error) {
	switch {
	case c.config.Token+c.config.TokenFile != "" || c.config.LoginMethod == "":
		return c.presentToken()
	case c.loginToken == "":
		if err := c.login(ctx, loginTimeout); err != nil {
			return "", err
		}
	case !c.renewAt.IsZero() && !time.Now().Before(c.renewAt):
		// The old token may still work, so the heartbeat neither waits long nor fails.
		if err := c.login(ctx, c.config.TTL/3); err != nil && ctx.Err() == nil {
			c.config.ErrorLog.Printf("raftkv: %s: %v", c.config.App, err)
		}
	}
	return c.loginToken, nil
}

func (c *cluster) login(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	jwt, err := readSecret(c.config.LoginFile)
	if err != nil {
		return err
	}
	var token struct {
		SecretID                   string
		CreateTime, ExpirationTime time.Time
	}
	body := map[string]string{"AuthMethod": c.config.LoginMethod, "BearerToken": jwt}
	if _, err := c.send(ctx, request{http.MethodPost, "/v1/acl/login", "", nil, body}, &token); err != nil {
		return fmt.Errorf("cannot log in: %w", err)
	}
	c.loginToken, c.renewAt = token.SecretID, time.Time{}
	// Both times are the cluster's, so this host's clock may be wrong.
	if lifetime := token.ExpirationTime.Sub(token.CreateTime); lifetime > 0 {
		c.renewAt = time.Now().Add(jitter(lifetime / 3 * 2))
	}
	return nil
}

func (c *cluster) close(ctx context.Context) {
	if c.loginToken != "" {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		// A failure only leaves an unused token behind.
		_, _ = c.send(ctx, request{http.MethodPost, "/v1/acl/logout", c.loginToken, nil, nil}, new(any))
	}
	c.client.CloseIdleConnections()
}
