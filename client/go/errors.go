package trireme

import (
	"errors"
	"fmt"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The kinds of errors, for [errors.Is].
var (
	// ErrInvalidArgument means that a value is malformed or out of range.
	ErrInvalidArgument = errors.New("invalid argument")
	// ErrNotFound means that the stream, group or other resource does not exist.
	ErrNotFound = errors.New("not found")
	// ErrInUse means that the name is taken, or that the resource's state does
	// not allow the request.
	ErrInUse = errors.New("in use")
	// ErrAccessDenied means that the access key is missing or invalid, or lacks a
	// permission.
	ErrAccessDenied = errors.New("access denied")
	// ErrLimitExceeded means that the request was throttled, or exceeds a limit
	// or the cluster's capacity.
	ErrLimitExceeded = errors.New("limit exceeded")
	// ErrUnavailable means that no node could serve the request in time. Nothing
	// was done.
	ErrUnavailable = errors.New("unavailable")
	// ErrOutcomeUnknown means that the request may or may not have taken effect.
	ErrOutcomeUnknown = errors.New("outcome unknown")
	// ErrLeaseLost means that another worker may own the shard now.
	ErrLeaseLost = errors.New("lease lost")
	// ErrWorkerReplaced means that another process has joined the group with this
	// worker's ID.
	ErrWorkerReplaced = errors.New("worker replaced")
	// ErrClosed means that the client, producer or subscriber is closed.
	ErrClosed = errors.New("closed")
)

var kinds = map[string]error{
	"AccessDeniedException":                  ErrAccessDenied,
	"Cancelled":                              ErrOutcomeUnknown,
	"DiskFull":                               ErrLimitExceeded,
	"ExpiredTokenException":                  ErrAccessDenied,
	"InternalFailure":                        ErrOutcomeUnknown,
	"InternalFailureException":               ErrOutcomeUnknown,
	"InvalidArgumentException":               ErrInvalidArgument,
	"LeaseLostException":                     ErrLeaseLost,
	"LimitExceededException":                 ErrLimitExceeded,
	"OutcomeUnknown":                         ErrOutcomeUnknown,
	"Overloaded":                             ErrLimitExceeded,
	"ProvisionedThroughputExceededException": ErrLimitExceeded,
	"ResourceInUseException":                 ErrInUse,
	"ResourceNotFoundException":              ErrNotFound,
	"UnrecognizedClientException":            ErrAccessDenied,
	"ValidationException":                    ErrInvalidArgument,
	"WorkerReplacedException":                ErrWorkerReplaced,
}

// Error is the failure of a request or of a record.
type Error struct {
	Reason    string // One of those in docs/reference/errors.md.
	Message   string
	RequestID string // It finds the request in the node's log.

	kind       error
	cause      error // The error of a context that has ended.
	canRetry   bool  // Nothing was done, and the cause is temporary.
	retryDelay time.Duration
}

func (e *Error) Error() string {
	if e.RequestID == "" {
		return e.Reason + ": " + e.Message
	}
	return fmt.Sprintf("%s: %s (request %s)", e.Reason, e.Message, e.RequestID)
}

// Is reports whether target is the kind of this error.
func (e *Error) Is(target error) bool { return target == e.kind }

// Unwrap returns the error of the context, if its end has caused the failure.
func (e *Error) Unwrap() error { return e.cause }

func (e *Error) isUnknown() bool   { return e.kind == ErrOutcomeUnknown }
func (e *Error) isTransient() bool { return e.canRetry || e.isUnknown() }

// DeliveryError reports records that have failed. See [Producer.Flush].
type DeliveryError struct {
	Count int
	First error
}

func (e *DeliveryError) Error() string {
	return fmt.Sprintf("%d of the records failed; the first: %v", e.Count, e.First)
}

// Unwrap returns the first record's error.
func (e *DeliveryError) Unwrap() error { return e.First }

func newError(reason, message string) *Error {
	return &Error{Reason: reason, Message: message, kind: kinds[reason]}
}

func invalid(format string, values ...any) *Error {
	return newError("InvalidArgumentException", fmt.Sprintf(format, values...))
}

func unknown(format string, values ...any) *Error {
	return newError("OutcomeUnknown", fmt.Sprintf(format, values...))
}

func closed(what string) *Error {
	return &Error{Reason: "Cancelled", Message: "the " + what + " is closed", kind: ErrClosed}
}

// asError keeps a nil pointer from becoming an error that is not nil.
func asError(failure *Error) error {
	if failure == nil {
		return nil
	}
	return failure
}

func decode(err error, address string) *Error {
	call := status.Convert(err)
	failure := &Error{Message: call.Message()}
	for _, detail := range call.Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			failure.Reason, failure.kind = detail.Reason, kinds[detail.Reason]
		case *errdetails.RequestInfo:
			failure.RequestID = detail.RequestId
		case *errdetails.RetryInfo:
			failure.canRetry, failure.retryDelay = true, detail.RetryDelay.AsDuration()
		}
	}
	if failure.Reason != "" {
		// Another node may have the master key that this one lacks.
		if call.Code() == codes.Unavailable || failure.Reason == "KMSNotFoundException" {
			failure.kind, failure.canRetry = ErrUnavailable, true
		}
		return failure
	}
	// It comes from gRPC or from a proxy.
	failure = unknown("the call to %s failed: %s", address, call.Message())
	switch call.Code() {
	case codes.Canceled, codes.DeadlineExceeded, codes.Internal, codes.ResourceExhausted,
		codes.Unavailable, codes.Unknown:
		return failure
	}
	return newError(call.Code().String(), failure.Message)
}
