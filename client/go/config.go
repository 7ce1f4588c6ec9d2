package trireme

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const tokenSeconds = 1800

// Config says where a cluster is. What you leave out comes from the environment
// and from the contexts of the trireme command.
type Config struct {
	Endpoints []string // Each is HOST:PORT, or https://HOST:PORT for TLS.
	Context   string   // The name of a saved context.
	// Files in PEM format. Any of them enables TLS.
	TLSCA, TLSCert, TLSKey string
	AccessKey              *AccessKey
	// Timeout limits a call whose context has no deadline, with its retries. The
	// default is 30 seconds.
	Timeout time.Duration
	// Logger gets warnings, such as of lost leases. The default is [slog.Default].
	Logger *slog.Logger
	// IgnoreEnvironment takes nothing from environment variables, and uses a saved
	// context only if Context names it.
	IgnoreEnvironment bool
}

// AccessKey identifies a user. Only temporary credentials have a SessionToken.
type AccessKey struct {
	ID                   string
	Secret, SessionToken string `json:"-"`
}

// String leaves out the secrets.
func (k AccessKey) String() string { return k.ID }

// GoString leaves out the secrets.
func (k AccessKey) GoString() string { return fmt.Sprintf("trireme.AccessKey{ID:%q}", k.ID) }

// token follows docs/guides/grpc.md#authentication.
func (k *AccessKey) token() string {
	text := fmt.Sprintf("trireme-v1.%s.%d.%d", k.ID, time.Now().Unix(), tokenSeconds)
	mac := hmac.New(sha256.New, []byte(k.Secret))
	mac.Write([]byte(text))
	text = fmt.Sprintf("%s.%x", text, mac.Sum(nil))
	if k.SessionToken != "" {
		text += "~" + k.SessionToken
	}
	return text
}

type savedContext struct {
	Endpoints []string
	TLS       *struct{ CA, Certificate, Key string }
	KeyID     string `json:"access_key_id"`
	Secret    string `json:"secret_access_key"`
}

// loadContext returns the selected context, if any, when name is empty.
func loadContext(name string) (savedContext, error) {
	home, _ := os.UserHomeDir() // Without one, there is no such file.
	directory := cmp.Or(os.Getenv("XDG_CONFIG_HOME"), home+"/.config")
	path := cmp.Or(os.Getenv("TRIREME_CONTEXTS"), filepath.Join(directory, "trireme/contexts.json"))
	var file struct {
		Selected string
		Contexts map[string]savedContext
	}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &file)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return savedContext{}, invalid("cannot read the contexts file %s: %v", path, err)
	}
	name = cmp.Or(name, file.Selected)
	saved, exists := file.Contexts[name]
	if name != "" && !exists {
		return saved, invalid("context '%s' does not exist in %s", name, path)
	}
	return saved, nil
}

func (c *Config) getenv(name string) string {
	if c.IgnoreEnvironment {
		return ""
	}
	return os.Getenv(name)
}

func (c *Config) findKey(saved savedContext) error {
	id, secret := c.getenv("AWS_ACCESS_KEY_ID"), c.getenv("AWS_SECRET_ACCESS_KEY")
	switch {
	case c.AccessKey != nil:
	case saved.KeyID != "" && (c.Context != "" || id+secret == ""):
		c.AccessKey = &AccessKey{ID: saved.KeyID, Secret: saved.Secret}
	case id+secret == "":
		return nil
	case id == "" || secret == "":
		return invalid("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set")
	default:
		c.AccessKey = &AccessKey{ID: id, Secret: secret}
		// A token from AWS itself means nothing to Trireme.
		if token := c.getenv("AWS_SESSION_TOKEN"); strings.HasPrefix(token, "trireme-session.") {
			c.AccessKey.SessionToken = token
		}
	}
	isBad := func(r rune) bool { return r < ' ' || r > '~' }
	if strings.ContainsFunc(c.AccessKey.ID+c.AccessKey.SessionToken, isBad) {
		return invalid("an access key ID or a session token is not printable ASCII")
	}
	return nil
}

// takeSchemes leaves HOST:PORT in c.Endpoints, and reports whether it was https.
func (c *Config) takeSchemes() (bool, error) {
	var addresses []string
	secure := 0
	for _, endpoint := range strings.Split(strings.Join(c.Endpoints, ","), ",") {
		address, isSecure := strings.CutPrefix(strings.TrimSpace(endpoint), "https://")
		address = strings.TrimSuffix(strings.TrimPrefix(address, "http://"), "/")
		if host, _, err := net.SplitHostPort(address); err != nil || host == "" {
			return false, invalid("the endpoint '%s' is not [https://]HOST:PORT", endpoint)
		}
		if isSecure {
			secure++
		}
		addresses = append(addresses, address)
	}
	if secure > 0 && secure < len(addresses) {
		return false, invalid("use https:// for all endpoints or for none")
	}
	c.Endpoints = addresses
	return secure > 0, nil
}

func (c *Config) loadTLS() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.TLSCA != "" {
		pem, err := os.ReadFile(c.TLSCA)
		if err != nil {
			return nil, invalid("cannot read the CA's certificate: %v", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, invalid("%s has no certificate in PEM format", c.TLSCA)
		}
	}
	if c.TLSCert+c.TLSKey != "" {
		pair, err := tls.LoadX509KeyPair(c.TLSCert, c.TLSKey)
		if err != nil {
			return nil, invalid("cannot load TLSCert and TLSKey: %v", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// resolve fills in what is left out. It returns nil for a connection without TLS.
func (c *Config) resolve() (*tls.Config, error) {
	c.Timeout = cmp.Or(c.Timeout, 30*time.Second)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	c.Context = cmp.Or(c.Context, c.getenv("TRIREME_CONTEXT"))
	given := cmp.Or(strings.Join(c.Endpoints, ","), c.getenv("TRIREME_ENDPOINT"))
	var saved savedContext
	var err error
	// Another cluster than the selected one must not see its token.
	if c.Context != "" || given == "" && !c.IgnoreEnvironment {
		if saved, err = loadContext(c.Context); err != nil {
			return nil, err
		}
	}
	c.Endpoints = []string{cmp.Or(given, strings.Join(saved.Endpoints, ","), "127.0.0.1:7420")}
	isSecure, err := c.takeSchemes()
	if err != nil {
		return nil, err
	}
	if err := c.findKey(saved); err != nil {
		return nil, err
	}
	if saved.TLS != nil {
		isSecure = true
		c.TLSCA = cmp.Or(c.TLSCA, saved.TLS.CA)
		c.TLSCert, c.TLSKey = cmp.Or(c.TLSCert, saved.TLS.Certificate), cmp.Or(c.TLSKey, saved.TLS.Key)
	}
	c.TLSCA = cmp.Or(c.TLSCA, c.getenv("TRIREME_TLS_CA"))
	if !isSecure && c.TLSCA+c.TLSCert+c.TLSKey == "" {
		return nil, nil
	}
	return c.loadTLS()
}
