package trireme

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"
)

const warningDelay = 5 * time.Second

// retries has the pauses between the attempts of one task, and its warnings.
type retries struct {
	logger    *slog.Logger
	task      string
	delay     time.Duration
	warnAt    time.Time
	hasWarned bool
}

func (r *retries) reset() {
	if r.hasWarned {
		r.logger.Info("trireme: " + r.task + " works again")
	}
	r.delay, r.warnAt, r.hasWarned = 0, time.Time{}, false
}

// pause reports whether ctx still allows another attempt.
func (r *retries) pause(ctx context.Context, failure *Error) bool {
	if now := time.Now(); r.warnAt.IsZero() {
		r.warnAt = now.Add(warningDelay)
	} else if now.After(r.warnAt) && ctx.Err() == nil {
		r.logger.Warn("trireme: retrying "+r.task, "error", failure)
		r.warnAt, r.hasWarned = now.Add(6*warningDelay), true
	}
	r.delay = min(max(2*r.delay, 20*time.Millisecond), 500*time.Millisecond)
	delay := max(r.delay, failure.retryDelay)
	select {
	case <-time.After(delay + rand.N(delay/2)):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// signal wakes the goroutine that waits on a channel with a capacity of one.
func signal(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
