//go:build unix

package triremeotel

import (
	"context"
	"errors"
	"testing"

	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"trireme.dev/trireme"
	"trireme.dev/trireme/triremetest"
)

func TestATraceLeadsFromAPutThroughARelayToAHandler(t *testing.T) {
	ctx, client, recorder := t.Context(), triremetest.Start(t).Client, tracetest.NewSpanRecorder()
	provider := sdk.NewTracerProvider(sdk.WithSpanProcessor(recorder))
	in, out := NewTracer("in", provider), NewTracer("out", provider)
	producer := client.NewProducer("in", nil)
	var options trireme.ConsumerOptions
	options.UntilEnd = true
	err := errors.Join(
		client.CreateStream(ctx, "in", 1),
		client.CreateStream(ctx, "out", 1),
		in.Put(ctx, producer, trireme.Message{Headers: []trireme.Header{{Name: "own"}}}, nil),
		producer.Close(ctx),
		client.Relay(ctx, "in", "g", "out", in.RelayHandler(func(_ context.Context, r trireme.Record) ([]trireme.Message, error) {
			return []trireme.Message{{Headers: r.Headers}}, nil
		}), &options),
		client.ConsumeBatches(ctx, "out", "batches", out.BatchHandler(func(_ context.Context, all []trireme.Record) error {
			if headers := all[0].Headers; len(headers) != 2 || headers[0].Name != "own" {
				t.Error(headers)
			}
			return nil
		}), &options),
	)
	errBad := errors.New("bad record")
	failure := client.Consume(ctx, "out", "g", out.Handler(func(context.Context, trireme.Record) error { return errBad }), &options)
	spans := recorder.Ended()
	if err != nil || !errors.Is(failure, errBad) || len(spans) != 4 {
		t.Fatal(err, failure, spans)
	}
	put, relay, batch, handler := spans[0], spans[1], spans[2], spans[3]
	if put.Name() != "send in" || relay.Parent().SpanID() != put.SpanContext().SpanID() {
		t.Errorf("the relay's parent is not the put: %v", relay)
	}
	if links := batch.Links(); len(links) != 1 || links[0].SpanContext.SpanID() != relay.SpanContext().SpanID() {
		t.Errorf("the batch has no link to the relay: %v", links)
	}
	if handler.Parent().SpanID() != relay.SpanContext().SpanID() || handler.Status().Code != codes.Error ||
		handler.SpanContext().TraceID() != put.SpanContext().TraceID() {
		t.Errorf("the handler does not continue the trace with its error: %v", handler)
	}
}
