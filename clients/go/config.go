package raftkv

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Config describes an instance. Only App is required.
type Config struct {
	// App is the name of the app, such as "shop/prod".
	App string

	// Apply receives each version before Instance.Settings returns it. An error or a panic rejects
	// the version. The error's text is logged and appears in "raftkv app status", with the names of
	// settings in place of the document's strings. Calls never overlap, and heartbeats continue during
	// a call. If Apply is nil, every version is accepted.
	Apply func(*Settings) error

	// ApplyTimeout limits each call of Apply. A call that takes longer rejects its version, or fails
	// Start. The instance is then critical until the call has returned and Apply has received the
	// running version again. If ApplyTimeout is 0, the instance is critical from 30 seconds into a call
	// until its end, and the call's result counts.
	ApplyTimeout time.Duration

	// Restart must make the program exit in an orderly way, so that its supervisor starts it again with
	// the same ID. It is called once, after Apply has returned ErrRestartRequired and the instance has
	// been closed. The rollout then judges the next start. Without Restart, that error is a rejection.
	// In the first call of Apply, it accepts the version. Only a rollout policy makes instances take
	// turns: without one, and with Follow, all programs restart at once.
	Restart func()

	// Counts makes the instance send its request counts before the first call of Instance.Record.
	Counts bool
	// ProbePaths replaces the paths that Instance.Middleware does not count. The default is /health,
	// /healthz, /healthcheck, /health-check, /health_check, /livez, /readyz, /ready, /readiness,
	// /liveness, /health/ready, /health/live and /metrics. The paths of Checks and the user agents of
	// common probes are left out in any case.
	ProbePaths []string

	// Local or LocalFile provides the settings in place of a cluster, for tests and development. Local
	// is anything that json.Marshal encodes as an object, and LocalFile is the path of a JSON file,
	// which is read once. Instance.Push supplies further versions. Neither the network nor the cache
	// is used.
	Local     any
	LocalFile string

	// Port, Address, Tags and Meta are published in the service catalog. Without Checks, the instance
	// is critical until Port is open, for at most RAFTKV_PORT_WAIT seconds (default: 30).
	Port    int
	Address string
	Tags    []string
	Meta    map[string]string
	// Checks are further health checks, with the fields of Consul's service registration.
	Checks []map[string]any
	// Health applies until the first call of Instance.SetHealth.
	Health error

	// ID must be unique on Node. The default consists of the app's name and Port, or the process ID
	// if there is no port. A crash is noticed sooner if the next process has the same ID.
	ID string
	// Node is the catalog node. The default is the host name.
	Node string
	// TTL is how long the instance stays healthy without a heartbeat. The default is 15 seconds.
	TTL time.Duration

	// CacheFile stores the last stable version that worked, for starting during an outage.
	// It contains the app's secrets, and only its owner can read it. A file with other content is
	// neither used nor replaced. A file from "raftkv app export-cache" is used, but never replaced.
	CacheFile string

	// Servers lists the cluster's nodes as URLs or as host:port, with a path if a proxy needs a prefix.
	// Each address of a host name counts as a node. The default is RAFTKV_ADDR, or else 127.0.0.1:8500.
	// With a token or a login, an address without a scheme means https, unless it is on loopback.
	Servers []string
	// TLS also makes https the default scheme. The default is built from RAFTKV_CA, RAFTKV_CERT and
	// RAFTKV_KEY, if any of them is set. Those files are read again for each connection.
	TLS *tls.Config

	// The first of Token, TokenFile and LoginMethod that is set provides the ACL token. LoginFile
	// contains the JWT for LoginMethod. Both files are read again whenever they are needed. If all
	// four are empty, they are taken from RAFTKV_TOKEN, RAFTKV_TOKEN_FILE, RAFTKV_LOGIN_METHOD and
	// RAFTKV_LOGIN_FILE.
	Token       string
	TokenFile   string
	LoginMethod string
	LoginFile   string

	// ErrorLog receives rejections and failed requests. The default is the standard logger.
	ErrorLog *log.Logger

	applyLimit   time.Duration // ApplyTimeout or its default
	tlsFiles     tlsFiles
	impliesHTTPS bool // nothing but the token has selected https for some server
	hasProcessID bool // the next process will have another ID
}

func (c *Config) isLocal() bool { return c.Local != nil || c.LocalFile != "" }

// complete validates the configuration and fills in its defaults.
func (c *Config) complete() error {
	if c.TTL == 0 {
		c.TTL = 15 * time.Second
	}
	if c.applyLimit = c.ApplyTimeout; c.applyLimit == 0 {
		c.applyLimit = defaultApplyLimit
	}
	switch {
	case c.App == "":
		return errors.New("the app's name is missing")
	case c.Port < 0 || c.Port > 65535:
		return fmt.Errorf("port %d is out of range", c.Port)
	case c.TTL < time.Second:
		return fmt.Errorf("the TTL must be at least 1s, not %v", c.TTL)
	case c.ApplyTimeout != 0 && c.ApplyTimeout < time.Millisecond:
		return fmt.Errorf("ApplyTimeout must be at least 1ms, not %v", c.ApplyTimeout)
	case c.Local != nil && c.LocalFile != "":
		return errors.New("set either Local or LocalFile")
	}
	if c.ID == "" {
		suffix := fmt.Sprint(c.Port)
		if c.Port == 0 {
			suffix, c.hasProcessID = fmt.Sprint("pid", os.Getpid()), true
		}
		c.ID = strings.ReplaceAll(c.App, "/", "-") + "-" + suffix
	}
	if c.ErrorLog == nil {
		c.ErrorLog = log.Default()
	}
	if c.isLocal() {
		return nil
	}
	return c.completeCluster()
}

func (c *Config) completeCluster() (err error) {
	if c.Token+c.TokenFile+c.LoginMethod+c.LoginFile == "" {
		c.Token, c.TokenFile = os.Getenv("RAFTKV_TOKEN"), os.Getenv("RAFTKV_TOKEN_FILE")
		c.LoginMethod, c.LoginFile = os.Getenv("RAFTKV_LOGIN_METHOD"), os.Getenv("RAFTKV_LOGIN_FILE")
	}
	c.Token = strings.TrimSpace(c.Token)
	if c.Token+c.TokenFile == "" && (c.LoginMethod == "") != (c.LoginFile == "") {
		return errors.New("a login needs both a method and a file")
	}
	if c.Node == "" {
		if c.Node, err = os.Hostname(); err != nil {
			return err
		}
	}
	files := &c.tlsFiles
	*files = tlsFiles{os.Getenv("RAFTKV_CA"), os.Getenv("RAFTKV_CERT"), os.Getenv("RAFTKV_KEY")}
	// The program may change its directory later. filepath.Abs would resolve ".." across symbolic links.
	if directory, err := os.Getwd(); err == nil {
		for _, path := range []*string{&c.CacheFile, &c.TokenFile, &c.LoginFile, &files.ca, &files.cert, &files.key} {
			if *path != "" && !filepath.IsAbs(*path) {
				*path = directory + string(filepath.Separator) + *path
			}
		}
	}
	if _, err := c.tlsConfig(); err != nil {
		return err
	}
	c.Servers, err = c.serverURLs(c.Servers, c.TLS != nil || *files != tlsFiles{})
	return err
}

func isLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

func (c *Config) serverURLs(servers []string, usesTLS bool) ([]string, error) {
	if len(servers) == 0 {
		list, isSet := os.LookupEnv("RAFTKV_ADDR")
		servers = strings.Fields(strings.ReplaceAll(list, ",", " "))
		if isSet && len(servers) == 0 {
			return nil, errors.New("RAFTKV_ADDR is empty; give it an address, or unset it to use the default")
		}
	}
	if len(servers) == 0 {
		servers = []string{"127.0.0.1:8500"}
	}
	scheme := "http://"
	if usesTLS {
		scheme = "https://"
	}
	var urls []string
	for _, server := range servers {
		isURL := strings.Contains(server, "://")
		if !isURL {
			server = scheme + server
		}
		parsed, err := url.Parse(server)
		if err != nil || parsed.Host == "" || strings.ContainsAny(server, "?#") || (parsed.Scheme != "http" && parsed.Scheme != "https") {
			return nil, fmt.Errorf("%q is not the address of a server", server)
		}
		if !isURL && parsed.Port() == "" {
			parsed.Host += ":8500"
		}
		if !isURL && !usesTLS && c.Token+c.TokenFile+c.LoginMethod != "" && !isLoopback(parsed.Hostname()) {
			parsed.Scheme, c.impliesHTTPS = "https", true
		}
		urls = append(urls, strings.TrimRight(parsed.String(), "/"))
	}
	return urls, nil
}

// tlsFiles are the paths in RAFTKV_CA, RAFTKV_CERT and RAFTKV_KEY.
type tlsFiles struct{ ca, cert, key string }

// tlsConfig returns the configuration for a new connection. It reads the files each time, so that a
// renewed certificate or a new CA needs no restart.
func (c *Config) tlsConfig() (*tls.Config, error) {
	if c.TLS != nil {
		return c.TLS.Clone(), nil
	}
	config, files := &tls.Config{MinVersion: tls.VersionTLS12}, c.tlsFiles
	if files.ca != "" {
		pem, err := os.ReadFile(files.ca)
		if err != nil {
			return nil, fmt.Errorf("RAFTKV_CA: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("RAFTKV_CA: %s contains no certificate", files.ca)
		}
	}
	if files.key == "" {
		files.key = files.cert // one file may hold both
	}
	if files.key != "" {
		pair, err := tls.LoadX509KeyPair(files.cert, files.key)
		if err != nil {
			return nil, fmt.Errorf("RAFTKV_CERT and RAFTKV_KEY: %w", err)
		}
		// Certificates would be withheld from a server that names other CAs, which hides the cause.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	return config, nil
}
