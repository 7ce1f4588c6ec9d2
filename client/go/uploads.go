package trireme

import (
	"context"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

// See docs/internals/client-libraries.md#slow-links.
const (
	// The time of a smaller request says little about the link's throughput.
	largeRequestBytes = 32 << 10
	perByteUnknown    = 64 * time.Microsecond
	perByteMax        = time.Millisecond

	probeDelay        = time.Second
	probePause        = 3 * time.Second
	probeTimeout      = 2 * time.Second
	comparisonTimeout = 5 * time.Second
)

// uploads waits for the responses to a producer's requests, one at a time.
type uploads struct {
	nodes   *nodes
	timeout time.Duration // For a request without any bytes.
	perByte time.Duration
	// The longest large request since the last progress, unless it has timed out.
	longest atomic.Int64
}

// await gets the response to a request of so many bytes.
func (u *uploads) await(call *stream, response any, bytes int) *Error {
	return u.watch(call, bytes, func() error { return call.RecvMsg(response) })
}

// watch ends the call if wait is overdue, or the node is silent.
func (u *uploads) watch(call *stream, bytes int, wait func() error) *Error {
	ctx, stopProbing := context.WithCancel(context.Background())
	defer stopProbing()
	var silence atomic.Pointer[Error]
	defer time.AfterFunc(probeDelay, func() {
		if u.nodes.awaitSilence(ctx, call.address) {
			silence.Store(unknown("%s has stopped responding", call.address))
			call.end(silence.Load())
		}
	}).Stop()
	began, limit := time.Now(), u.timeout+time.Duration(bytes)*u.perByte
	failure := call.within(limit, wait)
	took := time.Since(began)
	if bytes >= largeRequestBytes && took < limit {
		u.longest.Store(max(u.longest.Load(), int64(took)))
	}
	switch {
	case failure != nil && silence.Load() != nil:
		return silence.Load()
	case bytes < largeRequestBytes:
	case failure == nil:
		// Responses can arrive in bursts, so one of them at most halves the time.
		u.perByte = min(max(3*took/time.Duration(bytes), u.perByte/2), perByteMax)
	case took >= limit:
		u.perByte = min(max(2*u.perByte, perByteUnknown), perByteMax)
	}
	return failure
}

// awaitSilence returns false once ctx has ended.
func (n *nodes) awaitSilence(ctx context.Context, address string) bool {
	for len(n.addresses) > 1 && ctx.Err() == nil {
		if n.isSilent(ctx, address) {
			return ctx.Err() == nil
		}
		select {
		case <-time.After(probePause):
		case <-ctx.Done():
		}
	}
	return false
}

// isSilent compares the node with another, because a congested link delays them all.
func (n *nodes) isSilent(ctx context.Context, address string) bool {
	if n.responds(ctx, address, probeTimeout) {
		return false
	}
	for _, other := range n.addresses {
		if began := time.Now(); other != address && n.responds(ctx, other, comparisonTimeout) {
			return !n.responds(ctx, address, time.Second+4*time.Since(began))
		}
	}
	return false
}

// responds uses a new connection, because the probe would wait behind the records.
// A node that is shutting down refuses it, but also ends its calls.
func (n *nodes) responds(ctx context.Context, address string, timeout time.Duration) bool {
	conn, err := grpc.NewClient("dns:///"+address, n.options...)
	if err != nil {
		return false
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = conn.Invoke(ctx, healthCheck, &emptypb.Empty{}, &emptypb.Empty{})
	return status.Code(err) != codes.DeadlineExceeded
}
