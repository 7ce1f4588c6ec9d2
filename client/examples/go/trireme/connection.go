// Package trireme connects to a cluster, with TLS, authentication and failover.
// docs/guides/grpc.md explains it, and lists the environment variables.
package trireme

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	pb "trireme.dev/examples/gen/trireme/v1"
)

const (
	// RetryLimit is how long a call is retried unless its context ends sooner.
	RetryLimit     = time.Minute
	attemptTimeout = 5 * time.Second
	tokenSeconds   = 1800
)

// Reason returns the name of an error, such as "ResourceNotFoundException". It
// is empty if the error did not come from a node.
func Reason(err error) string {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok {
			return info.Reason
		}
	}
	return ""
}

// Transient reports whether another attempt may succeed, and how long the node
// asks you to wait before it.
func Transient(err error) (delay time.Duration, ok bool) {
	failure, isCall := status.FromError(err)
	for _, detail := range failure.Details() {
		if retry, ok := detail.(*errdetails.RetryInfo); ok {
			return retry.RetryDelay.AsDuration(), true
		}
	}
	switch failure.Code() {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Internal, codes.Unknown:
		return 0, isCall
	case codes.ResourceExhausted:
		// A node that is short of memory can abort a call without a reason.
		return 0, Reason(err) == ""
	}
	return 0, false
}

// Backoff waits after so many failures in a row. It returns false if ctx ends.
func Backoff(ctx context.Context, failures int, atLeast time.Duration) bool {
	pause := 2 * time.Second
	if failures < 6 {
		pause = 50 * time.Millisecond << failures
	}
	if pause < atLeast {
		pause = atLeast
	}
	select {
	case <-time.After(pause + time.Duration(rand.Int63n(int64(pause/2)))):
		return true
	case <-ctx.Done():
		return false
	}
}

// accessKey gives each call a new token, so none expires.
type accessKey struct{ id, secret, session string }

func (k accessKey) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	text := fmt.Sprintf("trireme-v1.%s.%d.%d", k.id, time.Now().Unix(), tokenSeconds)
	mac := hmac.New(sha256.New, []byte(k.secret))
	mac.Write([]byte(text))
	token := fmt.Sprintf("%s.%x", text, mac.Sum(nil))
	if strings.HasPrefix(k.session, "trireme-session.") {
		token += "~" + k.session
	}
	return map[string]string{"authorization": "Bearer " + token}, nil
}

// RequireTransportSecurity is false because `triremed --dev` has no TLS.
func (accessKey) RequireTransportSecurity() bool { return false }

func dial(endpoint string) (*grpc.ClientConn, error) {
	transport := insecure.NewCredentials()
	if strings.HasPrefix(endpoint, "https://") {
		transport = credentials.NewTLS(nil)
		if file := os.Getenv("TRIREME_TLS_CA"); file != "" {
			var err error
			if transport, err = credentials.NewClientTLSFromFile(file, ""); err != nil {
				return nil, err
			}
		}
	}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(transport),
		// A record can have 10 MiB, and gRPC's default limit is 4 MiB.
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(11 << 20)),
		// Pings detect a node that stops responding during a subscription.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
	}
	if id := os.Getenv("AWS_ACCESS_KEY_ID"); id != "" {
		key := accessKey{id, os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SESSION_TOKEN")}
		options = append(options, grpc.WithPerRPCCredentials(key))
	}
	address := strings.TrimPrefix(strings.TrimPrefix(endpoint, "https://"), "http://")
	return grpc.NewClient(address, options...)
}

// A Connection uses one node until it fails, and then the next. Pass it to the
// generated constructors, such as pb.NewRecordsClient. Goroutines can share it.
type Connection struct {
	nodes   []*grpc.ClientConn
	current atomic.Int32
}

// Connect reads the endpoints, the CA and the key from the environment.
func Connect() (*Connection, error) {
	endpoints := os.Getenv("TRIREME_ENDPOINT")
	if endpoints == "" {
		endpoints = "127.0.0.1:7420"
	}
	c := &Connection{}
	for _, endpoint := range strings.Split(endpoints, ",") {
		node, err := dial(endpoint)
		if err != nil {
			return nil, fmt.Errorf("cannot connect to %s: %w", endpoint, err)
		}
		c.nodes = append(c.nodes, node)
	}
	return c, nil
}

func (c *Connection) failOver(failed int32, err error) {
	log.Printf("%s: %v", c.nodes[failed].Target(), err)
	// Many calls fail together, and they must all choose the same next node.
	c.current.CompareAndSwap(failed, (failed+1)%int32(len(c.nodes)))
}

// Invoke makes a unary call and retries it, so the request must be safe to repeat.
func (c *Connection) Invoke(ctx context.Context, method string, request, response any, options ...grpc.CallOption) error {
	ctx, cancel := context.WithTimeout(ctx, RetryLimit)
	defer cancel()
	for failures := 1; ; failures++ {
		node := c.current.Load()
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		err := c.nodes[node].Invoke(attempt, method, request, response, options...)
		cancel()
		delay, transient := Transient(err)
		if !transient {
			return err
		}
		c.failOver(node, err)
		if !Backoff(ctx, failures, delay) {
			return err
		}
	}
}

// NewStream starts a streaming call on the current node. It does not retry.
func (c *Connection) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	return c.nodes[c.current.Load()].NewStream(ctx, desc, method, options...)
}

// PrintRecord writes a record to standard output as a line of JSON.
func PrintRecord(shardID string, record *pb.Record) error {
	return json.NewEncoder(os.Stdout).Encode(map[string]string{
		"shard":           shardID,
		"sequence_number": record.SequenceNumber,
		"key":             record.PartitionKey,
		"data":            string(record.Data),
	})
}

// Main connects and runs a program. It exits with 1 if the program fails.
func Main(program func(context.Context, *Connection) error) {
	log.SetFlags(0)
	c, err := Connect()
	if err == nil {
		err = program(context.Background(), c)
	}
	if reason := Reason(err); reason != "" {
		log.Fatalf("error: %s: %s", reason, status.Convert(err).Message())
	} else if err != nil {
		log.Fatalf("error: %v", err)
	}
}
