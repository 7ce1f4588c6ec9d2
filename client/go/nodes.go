package trireme

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

const (
	notConnected   = "NotConnected"
	healthCheck    = "/grpc.health.v1.Health/Check"
	connectTimeout = 2 * time.Second
	avoidTime      = 20 * time.Second
	// A proxy allows about 100 concurrent calls on a connection.
	streamsPerLink = 64
)

// nodes has the connections to the endpoints, and chooses the one in use. It
// connects nowhere else, and the nodes forward what is necessary.
type nodes struct {
	addresses []string
	options   []grpc.DialOption

	mu           sync.Mutex
	current      int
	avoidedUntil []time.Time
	links        map[linkID]*link // Nil once it is closed.
}

// purpose is the kind of calls that a connection carries.
type purpose int

const (
	forCalls purpose = iota
	forStreams
	// It has no keepalive, because on a slow link a ping waits behind the records.
	forUploads
	// A reader takes each batch off the connection immediately, so it has a large window.
	forReading
)

type linkID struct {
	node, slot int
	purpose    purpose
	retired    *link // Itself, once it takes no more calls.
}

type link struct {
	*grpc.ClientConn
	node    int
	address string
	id      linkID // Guarded by nodes.mu.
	calls   int    // Guarded by nodes.mu.
}

func newNodes(addresses []string, security *tls.Config) *nodes {
	transport := insecure.NewCredentials()
	if security != nil {
		transport = credentials.NewTLS(security)
	}
	reconnect := backoff.DefaultConfig
	reconnect.BaseDelay, reconnect.MaxDelay = 200*time.Millisecond, 2*time.Second
	return &nodes{
		addresses: addresses,
		options: []grpc.DialOption{
			grpc.WithTransportCredentials(transport),
			grpc.WithDisableServiceConfig(),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(32 << 20)),
			grpc.WithConnectParams(grpc.ConnectParams{Backoff: reconnect, MinConnectTimeout: 10 * time.Second}),
			// Otherwise gRPC buffers many megabytes for each call of a slow stub.
			grpc.WithStaticStreamWindowSize(64 << 10),
			grpc.WithStaticConnWindowSize(16 << 20),
			grpc.WithWriteBufferSize(256 << 10),
		},
		avoidedUntil: make([]time.Time, len(addresses)),
		links:        map[linkID]*link{},
	}
}

func (n *nodes) close() {
	n.mu.Lock()
	links := n.links
	n.links = nil
	n.mu.Unlock()
	for _, link := range links {
		_ = link.Close() // It fails only if it is closed already.
	}
}

func (n *nodes) choose(use purpose) (*link, *Error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.links == nil {
		return nil, closed("client")
	}
	id := linkID{node: n.current, purpose: use}
	for use != forCalls && n.links[id] != nil && n.links[id].calls >= streamsPerLink {
		id.slot++
	}
	if n.links[id] == nil {
		address, options := n.addresses[id.node], slices.Clip(n.options)
		if use != forUploads {
			pings := keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}
			options = append(options, grpc.WithKeepaliveParams(pings))
		}
		if use == forReading {
			options = append(options, grpc.WithStaticStreamWindowSize(16<<20), grpc.WithReadBufferSize(256<<10))
		}
		conn, err := grpc.NewClient("dns:///"+address, options...)
		if err != nil {
			return nil, invalid("cannot use the endpoint '%s': %v", address, err)
		}
		n.links[id] = &link{ClientConn: conn, node: id.node, address: address, id: id}
	}
	n.links[id].calls++
	return n.links[id], nil
}

// acquire returns a connection to the current node. Give it back with release.
func (n *nodes) acquire(ctx context.Context, use purpose) (*link, *Error) {
	link, failure := n.choose(use)
	if failure != nil || link.GetState() == connectivity.Ready {
		return link, failure
	}
	// A harmless call tells a failure to connect from an unknown outcome.
	probe, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	err := link.Invoke(probe, healthCheck, &emptypb.Empty{}, &emptypb.Empty{})
	if err == nil || link.GetState() == connectivity.Ready {
		return link, nil
	}
	failure = &Error{
		Reason:   notConnected,
		Message:  fmt.Sprintf("cannot connect to %s: %s", link.address, status.Convert(err).Message()),
		kind:     ErrUnavailable,
		canRetry: true,
	}
	n.release(ctx, link, failure)
	return nil, failure
}

// release leaves the node after a transient failure, unless the caller has
// caused that by canceling ctx.
func (n *nodes) release(ctx context.Context, link *link, failure *Error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	link.calls--
	n.retireLocked(link, failure != nil && failure.isUnknown())
	if failure == nil || !failure.isTransient() || ctx.Err() == context.Canceled {
		return
	}
	if failure.isUnknown() || failure.Reason == notConnected {
		n.avoidedUntil[link.node] = time.Now().Add(avoidTime)
	}
	if link.node == n.current {
		n.leaveLocked()
	}
}

// retireLocked replaces a connection for uploads that may be dead, and closes it
// after its last call.
func (n *nodes) retireLocked(link *link, hasFailed bool) {
	if n.links == nil || link.id.purpose != forUploads || !hasFailed && link.id.retired == nil {
		return
	}
	delete(n.links, link.id)
	link.id.retired = link
	if link.calls > 0 {
		n.links[link.id] = link
	} else {
		go link.Close() // It can wait for seconds.
	}
}

// leave moves on to the next node, and prefers those that have not failed lately.
func (n *nodes) leave() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.leaveLocked()
}

func (n *nodes) leaveLocked() {
	now, from := time.Now(), n.current
	for step := range n.addresses {
		node := (from + step + 1) % len(n.addresses)
		if step == 0 || n.avoidedUntil[node].Before(n.avoidedUntil[n.current]) {
			n.current = node
		}
		if n.avoidedUntil[node].Before(now) {
			return
		}
	}
}
