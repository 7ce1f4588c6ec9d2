// Package trireme is the client library of Trireme, a self-hosted Kinesis Data
// Streams. docs/guides/go.md shows how to use it.
package trireme

import (
	"context"
	"errors"
	"io"
	"path"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

const firstAttemptTimeout = 5 * time.Second

// Client is a connection to a cluster, for any number of goroutines. It is also
// the connection for the generated stubs, as in triremev1.NewQueuesClient(client).
type Client struct {
	config    Config
	nodes     *nodes
	producers sync.Map // Its keys are the open producers.
}

var _ grpc.ClientConnInterface = (*Client)(nil)

// NewClient returns a client that connects when it is first used.
func NewClient(config Config) (*Client, error) {
	security, err := config.resolve()
	if err != nil {
		return nil, err
	}
	return &Client{config: config, nodes: newNodes(config.Endpoints, security)}, nil
}

// Close closes the open producers, which delivers their records, and returns their
// errors. It then ends all calls. Stop your workers first.
func (c *Client) Close() error {
	var closing sync.WaitGroup
	var producers []*Producer
	for key := range c.producers.Range {
		producer := key.(*Producer)
		producers = append(producers, producer)
		closing.Go(func() { producer.end(context.Background()) })
	}
	closing.Wait()
	c.nodes.close()
	var err error
	for _, producer := range producers {
		err = errors.Join(err, producer.remainingFailures())
	}
	return err
}

func (c *Client) newRetries(task string) *retries {
	return &retries{logger: c.config.Logger, task: task}
}

func (c *Client) withMetadata(ctx context.Context) context.Context {
	if len(c.config.Endpoints) > 1 {
		ctx = metadata.AppendToOutgoingContext(ctx, "trireme-fail-fast", "1")
	}
	if key := c.config.AccessKey; key != nil {
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+key.token())
	}
	return ctx
}

func (c *Client) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, hasDeadline := ctx.Deadline(); hasDeadline {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, c.config.Timeout)
}

func (c *Client) attempt(ctx context.Context, timeout time.Duration, method string,
	request, response any, options ...grpc.CallOption,
) (failure *Error) {
	use := forCalls
	if message, isProto := request.(proto.Message); isProto && proto.Size(message) >= largeRequestBytes {
		use = forUploads
	}
	link, failure := c.nodes.acquire(ctx, use)
	if failure != nil {
		return failure
	}
	call, cancel := context.WithTimeout(c.withMetadata(ctx), timeout)
	defer cancel()
	if err := link.Invoke(call, method, request, response, options...); err != nil {
		failure = decode(err, link.address)
	}
	c.nodes.release(ctx, link, failure)
	return failure
}

// call retries after an unknown outcome only if the request isRepeatable.
func (c *Client) call(ctx context.Context, isRepeatable bool, method string,
	request, response any, options ...grpc.CallOption,
) *Error {
	ctx, cancel := c.withTimeout(ctx)
	defer cancel()
	timeout := firstAttemptTimeout
	if deadline, _ := ctx.Deadline(); !isRepeatable {
		timeout = time.Until(deadline)
	}
	retries := c.newRetries(path.Base(method))
	for wasUnknown := false; ; {
		failure := c.attempt(ctx, timeout, method, request, response, options...)
		if failure == nil || !failure.isTransient() {
			return failure
		}
		if failure.isUnknown() && !isRepeatable || !retries.pause(ctx, failure) {
			if wasUnknown && !failure.isUnknown() {
				failure = unknown("%v", failure)
			}
			failure.cause = ctx.Err()
			return failure
		}
		if failure.isUnknown() {
			wasUnknown, timeout = true, 2*timeout
		}
	}
}

// Invoke makes a unary call for a generated stub. It retries on other nodes if
// the call only reads, or if nothing was done.
func (c *Client) Invoke(ctx context.Context, method string, request, response any,
	options ...grpc.CallOption,
) error {
	isRead := false
	for _, verb := range []string{"Describe", "Get", "List"} {
		isRead = isRead || strings.HasPrefix(path.Base(method), verb)
	}
	return asError(c.call(ctx, isRead, method, request, response, options...))
}

// NewStream starts a streaming call for a generated stub, on a node that accepts
// connections. The call is not resumed if it breaks.
func (c *Client) NewStream(ctx context.Context, description *grpc.StreamDesc, method string,
	options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	var failure *Error
	for range c.config.Endpoints {
		var call *stream
		if call, failure = c.openStream(ctx, description, method, options...); failure == nil {
			return call, nil
		}
	}
	return nil, failure
}

// stream is a streaming call. It ends with its context, with an error of receive,
// or with end.
type stream struct {
	grpc.ClientStream
	address string
	end     func(*Error)
}

func (c *Client) openStream(ctx context.Context, description *grpc.StreamDesc, method string,
	options ...grpc.CallOption,
) (*stream, *Error) {
	return c.open(ctx, forStreams, description, method, options...)
}

func (c *Client) open(ctx context.Context, use purpose, description *grpc.StreamDesc, method string,
	options ...grpc.CallOption,
) (*stream, *Error) {
	link, failure := c.nodes.acquire(ctx, use)
	if failure != nil {
		return nil, failure
	}
	call, cancel := context.WithCancel(c.withMetadata(ctx))
	var once sync.Once
	end := func(failure *Error) {
		once.Do(func() { c.nodes.release(ctx, link, failure) })
		cancel()
	}
	context.AfterFunc(call, func() { end(nil) })
	opened, err := link.NewStream(call, description, method, options...)
	if err != nil {
		failure = decode(err, link.address)
		end(failure)
		return nil, failure
	}
	return &stream{opened, link.address, end}, nil
}

// RecvMsg returns [io.EOF] or an [*Error] at the end of the call.
func (s *stream) RecvMsg(message any) error {
	err := s.ClientStream.RecvMsg(message)
	if err == nil {
		return nil
	}
	if err == io.EOF {
		s.end(nil)
		return err
	}
	failure := decode(err, s.address)
	s.end(failure)
	return failure
}

// receive also treats silence and the regular end of the call as failures.
func (s *stream) receive(message any, timeout time.Duration) *Error {
	return s.within(timeout, func() error { return s.RecvMsg(message) })
}

// within ends the call if wait, which returns an error of RecvMsg, takes too long.
func (s *stream) within(timeout time.Duration, wait func() error) *Error {
	silent := func() *Error { return unknown("%s has stopped responding", s.address) }
	watchdog := time.AfterFunc(timeout, func() { s.end(silent()) })
	err := wait()
	isInTime := watchdog.Stop()
	failure, isFailure := err.(*Error)
	switch {
	case err == nil:
		return nil
	case !isInTime:
		return silent()
	case isFailure:
		return failure
	}
	return unknown("%s has ended the call", s.address)
}
