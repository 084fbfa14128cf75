package raftkv

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"os"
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
	random     *rand.Rand // Go 1.19 gives the global source the same seed in every process
	server     int
	id         string // of the cluster that responded last
	loginToken string
	renewAt    time.Time // zero if loginToken does not expire
}

func newCluster(config *Config) *cluster {
	random := rand.New(rand.NewSource(time.Now().UnixNano() + int64(os.Getpid())))
	client := &http.Client{
		Transport: &http.Transport{TLSClientConfig: config.TLS, TLSHandshakeTimeout: config.TTL},
		// A redirect would pass the token to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return &cluster{config: config, client: client, random: random, server: random.Intn(len(config.Servers))}
}

func (c *cluster) nextServer() {
	c.server = (c.server + 1) % len(c.config.Servers)
	if len(c.config.Servers) > 1 {
		c.client.CloseIdleConnections()
	}
}

// jitter returns a random time between half of limit and limit.
func (c *cluster) jitter(limit time.Duration) time.Duration {
	return limit/2 + time.Duration(c.random.Int63n(int64(limit/2)+1))
}

func (c *cluster) send(ctx context.Context, method, path, token string, body, result any) error {
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, method, c.config.Servers[c.server]+path, bytes.NewReader(data))
	if err != nil {
		return err
	}
	if token != "" {
		request.Header.Set("X-Consul-Token", token)
	}
	response, err := c.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if data, err = io.ReadAll(io.LimitReader(response.Body, maxBodySize)); err != nil {
		return err
	}
	if id := response.Header.Get("X-Raftkv-Cluster"); id != "" {
		c.id = id
	}
	if response.StatusCode != http.StatusOK {
		text := strings.TrimSpace(string(data))
		if text == "ACL not found" {
			c.renewAt = time.Now()
		}
		return &StatusError{response.StatusCode, text, response.Header}
	}
	return json.Unmarshal(data, result)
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

// token returns the token for the next request, and logs in if that is due.
func (c *cluster) token(ctx context.Context) (string, error) {
	switch {
	case c.config.Token != "" || c.config.TokenFile+c.config.LoginMethod == "":
		return c.config.Token, nil
	case c.config.TokenFile != "":
		return readSecret(c.config.TokenFile)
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
	if err := c.send(ctx, http.MethodPost, "/v1/acl/login", "", body, &token); err != nil {
		return fmt.Errorf("cannot log in: %w", err)
	}
	c.loginToken, c.renewAt = token.SecretID, time.Time{}
	// Both times are the cluster's, so this host's clock may be wrong.
	if lifetime := token.ExpirationTime.Sub(token.CreateTime); lifetime > 0 {
		c.renewAt = time.Now().Add(c.jitter(lifetime / 3 * 2))
	}
	return nil
}

func (c *cluster) close(ctx context.Context) {
	if c.loginToken != "" {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		// A failure only leaves an unused token behind.
		_ = c.send(ctx, http.MethodPost, "/v1/acl/logout", c.loginToken, nil, new(any))
	}
	c.client.CloseIdleConnections()
}
