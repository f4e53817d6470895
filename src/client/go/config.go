package quorder

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"
)

// Config configures a [Client]. Every field is optional. Files are read again for each connection,
// so a new token or certificate needs no restart.
type Config struct {
	// Endpoints are the addresses ("host:port") of some or all nodes. An element may have several,
	// separated by commas. The default is QUORDER_ENDPOINTS, else 127.0.0.1:7401.
	Endpoints []string
	// Timeout limits a call whose context has no deadline. The default is 30 s.
	Timeout time.Duration
	// AttemptTimeout limits one transmission of a call: no node executes it later. After a lost
	// answer, a refusal is therefore reported only after this time. The default is 5 s, and the
	// maximum a minute.
	AttemptTimeout time.Duration
	// ConnectTimeout limits one attempt to connect. The default is 2 s.
	ConnectTimeout time.Duration
	// Name identifies the program to the nodes.
	Name string
	// Logger receives outages and failed events. It must not call the client.
	// The default is [slog.Default].
	Logger *slog.Logger

	// Token, or the content of TokenFile, authenticates the program. If both are empty, they are
	// QUORDER_TOKEN and QUORDER_TOKEN_FILE.
	Token, TokenFile string
	// CAFile has the authorities that sign the nodes' certificates. If it is set, all connections
	// use TLS. The default is QUORDER_CA_FILE.
	CAFile string
	// CertFile and KeyFile are the program's own certificate and its key. The defaults are
	// QUORDER_CERT_FILE and QUORDER_KEY_FILE.
	CertFile, KeyFile string
	// ServerName is the name in the nodes' certificates, if that is not the host in their address.
	// The default is QUORDER_SERVER_NAME.
	ServerName string
	// TLS is an alternative to the four fields above. If it is set, all connections use TLS.
	TLS *tls.Config

	// IgnoreEnvironment disables the defaults from environment variables.
	IgnoreEnvironment bool

	// Cluster is the id of the expected cluster. The default is QUORDER_CLUSTER. Nodes of other
	// clusters get no requests. If there are no others, calls return [ErrWrongCluster]. Without an
	// id, they return it if the endpoints report two clusters before the first request.
	Cluster string
}

// resolve sets the defaults and checks the result.
func (c *Config) resolve() error {
	if c.Token != "" && c.TokenFile != "" {
		return errors.New("set either Token or TokenFile")
	}
	isGiven := len(c.Endpoints) > 0
	if c.Endpoints = splitEndpoints(c.Endpoints...); isGiven && len(c.Endpoints) == 0 {
		return errors.New("the list of endpoints is empty")
	}
	if !c.IgnoreEnvironment {
		c.readEnvironment()
		if _, isSet := os.LookupEnv("QUORDER_ENDPOINTS"); isSet && len(c.Endpoints) == 0 {
			return errors.New("QUORDER_ENDPOINTS is empty; give it the host:port of a node")
		}
	}
	if len(c.Endpoints) == 0 {
		c.Endpoints = []string{"127.0.0.1:7401"}
	}
	c.Cluster = strings.TrimSpace(c.Cluster)
	c.Timeout = cmp.Or(c.Timeout, 30*time.Second)
	c.AttemptTimeout = cmp.Or(c.AttemptTimeout, 5*time.Second)
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, 2*time.Second)
	c.Name = cmp.Or(c.Name, "quorder-go")
	c.Logger = cmp.Or(c.Logger, slog.Default())
	for _, address := range c.Endpoints {
		if !isAddress(address) {
			return fmt.Errorf("the endpoint %q is not host:port", address)
		}
	}
	switch {
	case len(c.Cluster) > 63 || strings.Trim(c.Cluster, "abcdefghijklmnopqrstuvwxyz0123456789-") != "":
		return fmt.Errorf("the Cluster or QUORDER_CLUSTER %q is not the id of a cluster: up to 63 characters "+
			"of a-z, 0-9 and -, as `quorderctl cluster status` prints it", c.Cluster)
	case c.Timeout < 0 || c.ConnectTimeout < 0:
		return errors.New("a timeout is negative")
	case c.AttemptTimeout < time.Millisecond || c.AttemptTimeout > time.Minute:
		return errors.New("AttemptTimeout must be from 1ms to 1m")
	case (c.CertFile == "") != (c.KeyFile == ""):
		return errors.New("CertFile and KeyFile must be set together")
	case c.CAFile == "" && (c.CertFile != "" || c.ServerName != ""):
		return errors.New("CertFile, KeyFile and ServerName need CAFile")
	case c.CAFile != "" && c.TLS != nil:
		return errors.New("set either CAFile or TLS")
	}
	return nil
}

func (c *Config) readEnvironment() {
	c.Cluster = cmp.Or(c.Cluster, os.Getenv("QUORDER_CLUSTER"))
	if len(c.Endpoints) == 0 {
		c.Endpoints = splitEndpoints(os.Getenv("QUORDER_ENDPOINTS"))
	}
	if c.Token == "" && c.TokenFile == "" {
		if c.Token = os.Getenv("QUORDER_TOKEN"); c.Token == "" {
			c.TokenFile = os.Getenv("QUORDER_TOKEN_FILE")
		}
	}
	if c.TLS == nil {
		c.CAFile = cmp.Or(c.CAFile, os.Getenv("QUORDER_CA_FILE"))
		c.CertFile = cmp.Or(c.CertFile, os.Getenv("QUORDER_CERT_FILE"))
		c.KeyFile = cmp.Or(c.KeyFile, os.Getenv("QUORDER_KEY_FILE"))
		c.ServerName = cmp.Or(c.ServerName, os.Getenv("QUORDER_SERVER_NAME"))
	}
}

// splitEndpoints splits at commas and blanks, and removes duplicates.
func splitEndpoints(lists ...string) []string {
	addresses := strings.FieldsFunc(strings.Join(lists, ","), func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

func isAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	return err == nil && portErr == nil && host != "" && number > 0
}

// token returns the present token, or "". Editors on Windows may add a byte order mark to its file,
// or write it as UTF-16.
func (c *Config) token() (string, error) {
	if c.TokenFile == "" {
		return c.Token, nil
	}
	data, err := os.ReadFile(c.TokenFile)
	text := string(data)
	for mark, order := range map[string]binary.ByteOrder{"\xff\xfe": binary.LittleEndian, "\xfe\xff": binary.BigEndian} {
		if bytes.HasPrefix(data, []byte(mark)) {
			units := make([]uint16, len(data)/2)
			for i := range units {
				units[i] = order.Uint16(data[2*i:])
			}
			text = string(utf16.Decode(units))
		}
	}
	return strings.TrimSpace(strings.TrimPrefix(text, "\ufeff")), err
}

// tlsConfig returns nil for plain connections.
func (c *Config) tlsConfig() (*tls.Config, error) {
	if c.CAFile == "" {
		return c.TLS, nil
	}
	pem, err := os.ReadFile(c.CAFile)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: x509.NewCertPool(), ServerName: c.ServerName}
	if !config.RootCAs.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s has no certificate in PEM format", c.CAFile)
	}
	if c.CertFile != "" {
		own, err := tls.LoadX509KeyPair(c.CertFile, c.KeyFile)
		if err != nil {
			return nil, fmt.Errorf("cannot load %s and %s: %w", c.CertFile, c.KeyFile, err)
		}
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }
	}
	return config, nil
}
