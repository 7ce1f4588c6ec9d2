// Package triremeotel carries OpenTelemetry traces from a put to its handler, and through
// relays. The trace context travels in the record's W3C headers traceparent and tracestate.
package triremeotel

import (
	"context"
	"slices"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"trireme.dev/trireme"
)

var w3c propagation.TraceContext

// Inject returns the message with the trace context of ctx, which replaces any that its
// headers have. Without a span in ctx, the message stays as it is.
func Inject(ctx context.Context, message trireme.Message) trireme.Message {
	fields := propagation.MapCarrier{}
	if w3c.Inject(ctx, fields); len(fields) == 0 {
		return message
	}
	names := w3c.Fields()
	message.Headers = slices.DeleteFunc(slices.Clone(message.Headers),
		func(header trireme.Header) bool { return slices.Contains(names, header.Name) })
	for _, name := range names {
		if value, isSet := fields[name]; isSet {
			message.Headers = append(message.Headers, trireme.Header{Name: name, Value: []byte(value)})
		}
	}
	return message
}

// Extract returns ctx with the record's trace context, if it has a valid one.
func Extract(ctx context.Context, record trireme.Record) context.Context {
	fields, names := propagation.MapCarrier{}, w3c.Fields()
	for _, header := range record.Headers {
		if slices.Contains(names, header.Name) {
			fields[header.Name] = string(header.Value)
		}
	}
	return w3c.Extract(ctx, fields)
}

// Tracer makes the spans for the records of one stream.
type Tracer struct {
	tracer trace.Tracer
	stream string
}

// NewTracer uses the global provider if provider is nil.
func NewTracer(stream string, provider trace.TracerProvider) *Tracer {
	if provider == nil {
		provider = otel.GetTracerProvider()
	}
	return &Tracer{provider.Tracer("trireme.dev/trireme/triremeotel"), stream}
}

// Put is [trireme.Producer.Put] in a span that lasts until the record has its outcome.
func (t *Tracer) Put(ctx context.Context, producer *trireme.Producer, message trireme.Message, done trireme.Callback) error {
	ctx, span := t.start(ctx, "send", trace.SpanKindProducer)
	err := producer.Put(ctx, Inject(ctx, message), func(result trireme.PutResult, err error) {
		if err == nil {
			span.SetAttributes(placeOf(result.ShardID, result.SequenceNumber)...)
		}
		if end(span, err); done != nil {
			done(result, err)
		}
	})
	if err != nil {
		end(span, err)
	}
	return err
}

// Handler wraps a handler for [trireme.Client.Consume]. Each attempt gets a span, whose
// parent is the span that has put the record.
func (t *Tracer) Handler(handle func(context.Context, trireme.Record) error) func(context.Context, trireme.Record) error {
	return func(ctx context.Context, record trireme.Record) (err error) {
		ctx, span := t.process(ctx, record)
		defer func() { end(span, err) }()
		return handle(ctx, record)
	}
}

// RelayHandler is like [Tracer.Handler], but for [trireme.Client.Relay]. The outputs
// continue the trace.
func (t *Tracer) RelayHandler(handle func(context.Context, trireme.Record) ([]trireme.Message, error),
) func(context.Context, trireme.Record) ([]trireme.Message, error) {
	return func(ctx context.Context, record trireme.Record) (traced []trireme.Message, err error) {
		ctx, span := t.process(ctx, record)
		defer func() { end(span, err) }()
		messages, err := handle(ctx, record)
		for _, message := range messages {
			traced = append(traced, Inject(ctx, message))
		}
		return traced, err
	}
}

// BatchHandler wraps a handler for [trireme.Client.ConsumeBatches]. A batch has records of
// many traces, so its span has links to them instead of a parent.
func (t *Tracer) BatchHandler(handle func(context.Context, []trireme.Record) error,
) func(context.Context, []trireme.Record) error {
	return func(ctx context.Context, records []trireme.Record) (err error) {
		var links []trace.Link
		for _, record := range records {
			if link := trace.LinkFromContext(Extract(context.Background(), record)); link.SpanContext.IsValid() {
				links = append(links, link)
			}
		}
		ctx, span := t.start(ctx, "process", trace.SpanKindConsumer, trace.WithLinks(links...),
			trace.WithAttributes(attribute.Int("messaging.batch.message_count", len(records))))
		defer func() { end(span, err) }()
		return handle(ctx, records)
	}
}

func (t *Tracer) process(ctx context.Context, record trireme.Record) (context.Context, trace.Span) {
	place := trace.WithAttributes(placeOf(record.ShardID, record.SequenceNumber)...)
	return t.start(Extract(ctx, record), "process", trace.SpanKindConsumer, place)
}

func (t *Tracer) start(ctx context.Context, operation string, kind trace.SpanKind,
	options ...trace.SpanStartOption,
) (context.Context, trace.Span) {
	return t.tracer.Start(ctx, operation+" "+t.stream, append(options, trace.WithSpanKind(kind), trace.WithAttributes(
		attribute.String("messaging.system", "trireme"),
		attribute.String("messaging.operation.name", operation),
		attribute.String("messaging.operation.type", operation),
		attribute.String("messaging.destination.name", t.stream),
	))...)
}

func placeOf(shardID, sequenceNumber string) []attribute.KeyValue {
	return []attribute.KeyValue{
		attribute.String("messaging.destination.partition.id", shardID),
		attribute.String("messaging.message.id", sequenceNumber),
	}
}

func end(span trace.Span, err error) {
	if err != nil {
		span.RecordError(err)
		span.SetStatus(codes.Error, err.Error())
	}
	span.End()
}
