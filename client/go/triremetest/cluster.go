//go:build unix

// Package triremetest starts temporary Trireme clusters for tests. It runs the program
// that the environment variable TRIREMED names, or else triremed from PATH.
package triremetest

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"trireme.dev/trireme"
)

const (
	startTimeout = time.Minute
	portAttempts = 10
	// The node stops at the end of its input, which is when the test's process ends at
	// the latest. This script outlives both, and removes the data.
	supervisor = `trap '' PIPE; data=$1; shift; "$@"; status=$?; rm -rf -- "$data"; exit $status`
)

var errPortTaken = errors.New("another process has taken the port")

// Cluster is three nodes in one process, on a free port of the loopback interface and
// without authentication. Any number of tests can share it.
type Cluster struct {
	// Endpoint is the HOST:PORT of the gRPC API, as for TRIREME_ENDPOINT.
	Endpoint string
	// Client is connected to the cluster, and is closed with it.
	Client *trireme.Client

	directory string
	stop      func() error
	mu        sync.Mutex
	log       strings.Builder
}

// Start returns a cluster that is closed when the test ends. If the test fails, it gets the
// cluster's log. The flags are passed to triremed, as in "--limits", "kinesis".
func Start(t testing.TB, flags ...string) *Cluster {
	t.Helper()
	cluster, err := Launch(flags...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		} else if t.Failed() {
			t.Logf("the log of triremed:\n%s", cluster.Log())
		}
	})
	return cluster
}

// Launch is like [Start], but for TestMain. You must close the cluster.
func Launch(flags ...string) (*Cluster, error) { return launch(freeEndpoint, flags) }

func launch(chooseEndpoint func() (string, error), flags []string) (*Cluster, error) {
	program, err := exec.LookPath(cmp.Or(os.Getenv("TRIREMED"), "triremed"))
	if err != nil {
		return nil, fmt.Errorf("triremetest: cannot find triremed; add it to PATH, or set TRIREMED to its path: %w", err)
	}
	for attempt := 1; ; attempt++ {
		c := new(Cluster)
		if c.Endpoint, err = chooseEndpoint(); err == nil {
			err = c.start(program, flags)
		}
		if err == nil {
			return c, nil
		}
		if !errors.Is(err, errPortTaken) || attempt == portAttempts {
			return nil, fmt.Errorf("triremetest: cannot start a cluster with %s: %w", program, err)
		}
	}
}

func freeEndpoint() (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return listener.Addr().String(), listener.Close()
}

func (c *Cluster) start(program string, flags []string) error {
	listens, err := c.spawn(program, flags)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	select {
	case isListening := <-listens:
		if !isListening {
			if err = c.stop(); strings.Contains(c.Log(), "address already in use") {
				err = errors.Join(errPortTaken, err)
			}
			return cmp.Or(err, fmt.Errorf("triremed has exited:\n%s", c.Log()))
		}
	case <-ctx.Done():
		go c.stop() // A node that hangs would not let it return.
		return fmt.Errorf("triremed has not started within %v:\n%s", startTimeout, c.Log())
	}
	if c.Client, err = trireme.NewClient(c.Config()); err != nil {
		return errors.Join(err, c.stop())
	}
	if _, err = c.Client.ListStreams(ctx); err != nil { // It waits for the first election.
		return errors.Join(err, c.Close())
	}
	return nil
}

// spawn returns a channel that gets true once the node listens, and is closed at its exit.
// Only its log can tell, because another process might be listening on the port.
func (c *Cluster) spawn(program string, flags []string) (_ <-chan bool, err error) {
	if c.directory, err = os.MkdirTemp("", "triremetest-"); err != nil {
		return nil, err
	}
	command := exec.Command("/bin/sh", append([]string{
		"-c", supervisor, "triremetest", c.directory, program, "--dev", "--temporary", "--data-dir", c.directory,
		"--listen", c.Endpoint, "--kinesis-listen", "none", "--operations-listen", "none",
	}, flags...)...)
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not end the script.
	input, inputErr := command.StdinPipe()
	output, outputErr := command.StderrPipe()
	if err = errors.Join(inputErr, outputErr); err == nil {
		command.Stdout = command.Stderr
		err = command.Start()
	}
	if err != nil {
		return nil, errors.Join(err, os.Remove(c.directory))
	}
	listens := make(chan bool, 1)
	go c.readLog(output, listens)
	c.stop = sync.OnceValue(func() error {
		_ = input.Close() // Wait reports what matters.
		for range listens {
		}
		if err := command.Wait(); err != nil {
			return fmt.Errorf("triremed has failed with %w:\n%s", err, c.Log())
		}
		return nil
	})
	return listens, nil
}

func (c *Cluster) readLog(output io.Reader, listens chan<- bool) {
	defer close(listens)
	for lines := bufio.NewReader(output); ; {
		line, err := lines.ReadString('\n')
		c.mu.Lock()
		c.log.WriteString(line)
		c.mu.Unlock()
		if err != nil {
			return
		}
		if strings.HasSuffix(line, "gRPC clients: "+c.Endpoint+"\n") {
			listens <- true
		}
	}
}

// Config is for a client of your own. It ignores the user's connection settings.
func (c *Cluster) Config() trireme.Config {
	return trireme.Config{Endpoints: []string{c.Endpoint}, IgnoreEnvironment: true}
}

// Log returns what the nodes have logged so far.
func (c *Cluster) Log() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.log.String()
}

// Close closes the client, stops the nodes and removes their data.
func (c *Cluster) Close() error { return errors.Join(c.Client.Close(), c.stop()) }
