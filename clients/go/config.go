package raftkv

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"net/url"
	"os"
	"strings"
	"time"
)

// Config describes an instance. Only App is required.
type Config struct {
	// App is the name of the app, such as "shop/prod".
	App string

	// Apply receives each version before Instance.Settings returns it. An error or a panic rejects
	// the version. The error's text appears in "raftkv app status", so it must not quote a secret.
	// Calls never overlap, and heartbeats continue during a call. If Apply is nil, every version is
	// accepted.
	Apply func(*Settings) error

	// Port, Address, Tags and Meta are published in the service catalog.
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
	// neither used nor replaced.
	CacheFile string

	// Servers lists the cluster's nodes as URLs or as host:port. The default is RAFTKV_ADDR, or else
	// 127.0.0.1:8500.
	Servers []string
	// TLS also makes https the default scheme. The default is built from RAFTKV_CA, RAFTKV_CERT and
	// RAFTKV_KEY, if any of them is set.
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
}

// complete validates the configuration and fills in its defaults.
func (c *Config) complete() (err error) {
	if c.TTL == 0 {
		c.TTL = 15 * time.Second
	}
	if c.Token+c.TokenFile+c.LoginMethod+c.LoginFile == "" {
		c.Token, c.TokenFile = os.Getenv("RAFTKV_TOKEN"), os.Getenv("RAFTKV_TOKEN_FILE")
		c.LoginMethod, c.LoginFile = os.Getenv("RAFTKV_LOGIN_METHOD"), os.Getenv("RAFTKV_LOGIN_FILE")
	}
	c.Token = strings.TrimSpace(c.Token)
	switch {
	case c.App == "":
		return errors.New("the app's name is missing")
	case c.Port < 0 || c.Port > 65535:
		return fmt.Errorf("port %d is out of range", c.Port)
	case c.TTL < time.Second:
		return fmt.Errorf("the TTL must be at least 1s, not %v", c.TTL)
	case c.Token+c.TokenFile == "" && (c.LoginMethod == "") != (c.LoginFile == ""):
		return errors.New("a login needs both a method and a file")
	}
	if c.ID == "" {
		suffix := fmt.Sprint(c.Port)
		if c.Port == 0 {
			suffix = fmt.Sprint("pid", os.Getpid())
		}
		c.ID = strings.ReplaceAll(c.App, "/", "-") + "-" + suffix
	}
	if c.ErrorLog == nil {
		c.ErrorLog = log.Default()
	}
	if c.Node == "" {
		if c.Node, err = os.Hostname(); err != nil {
			return err
		}
	}
	if c.TLS == nil {
		if c.TLS, err = tlsFromEnvironment(); err != nil {
			return err
		}
	}
	c.Servers, err = serverURLs(c.Servers, c.TLS != nil)
	return err
}

func serverURLs(servers []string, usesTLS bool) ([]string, error) {
	if len(servers) == 0 {
		servers = strings.Fields(strings.ReplaceAll(os.Getenv("RAFTKV_ADDR"), ",", " "))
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
		if err != nil || parsed.Host == "" || (parsed.Scheme != "http" && parsed.Scheme != "https") {
			return nil, fmt.Errorf("%q is not the address of a server", server)
		}
		if !isURL && parsed.Port() == "" {
			parsed.Host += ":8500"
		}
		urls = append(urls, strings.TrimSuffix(parsed.String(), "/"))
	}
	return urls, nil
}

func tlsFromEnvironment() (*tls.Config, error) {
	ca, cert, key := os.Getenv("RAFTKV_CA"), os.Getenv("RAFTKV_CERT"), os.Getenv("RAFTKV_KEY")
	if ca+cert+key == "" {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		pem, err := os.ReadFile(ca)
		if err != nil {
			return nil, fmt.Errorf("RAFTKV_CA: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("RAFTKV_CA: %s contains no certificate", ca)
		}
	}
	if key == "" {
		key = cert // one file may hold both
	}
	if key != "" {
		// Each handshake reads the files, so that a renewed certificate needs no restart.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(cert, key)
			return &pair, err
		}
		if _, err := config.GetClientCertificate(nil); err != nil {
			return nil, fmt.Errorf("RAFTKV_CERT and RAFTKV_KEY: %w", err)
		}
	}
	return config, nil
}
