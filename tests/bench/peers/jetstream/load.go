// The workloads of tests/bench/peers/compare on a JetStream cluster. Arguments:
// its addresses, the seconds to measure each for, the directory of the sample
// records, and the ids of its processes. Prints the figures as JSON.
package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	nodes     = 3
	kibibyte  = 1024
	perSecond = 1_000
	patience  = 30 * time.Second

	// Unanswered records; with more it gets no faster.
	asManyAsItTakes = 16_000
	few             = 64
)

type load struct {
	connection *nats.Conn
	processes  []string
	streams    int // Made so far.

	events, smallEvents, randomRecords [][]byte
}

func readSamples(directory, name string, size int) [][]byte {
	all, err := os.ReadFile(filepath.Join(directory, name))
	must(err)
	samples := make([][]byte, len(all)/size)
	for i := range samples {
		samples[i] = all[i*size : (i+1)*size]
	}
	return samples
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("jetstream: ")
	seconds, err := strconv.Atoi(os.Args[2])
	must(err)
	connection, err := nats.Connect(os.Args[1], nats.RetryOnFailedConnect(true))
	must(err)
	l := load{
		connection:    connection,
		processes:     os.Args[4:],
		events:        readSamples(os.Args[3], "json-1024", kibibyte),
		smallEvents:   readSamples(os.Args[3], "json-100", 100),
		randomRecords: readSamples(os.Args[3], "random-1024", kibibyte),
	}
	l.measure(1) // Warms up.
	must(json.NewEncoder(os.Stdout).Encode(l.measure(seconds)))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (l *load) measure(seconds int) map[string]float64 {
	figures := map[string]float64{}
	streams := l.makeStreams(4)
	figures["put_1k"], figures["put_1k_cpu"] = l.put(streams, l.events, asManyAsItTakes, seconds)
	figures["put_100b"], figures["put_100b_cpu"] = l.put(streams, l.smallEvents, asManyAsItTakes, seconds)
	figures["put_random"], _ = l.put(streams, l.randomRecords, asManyAsItTakes, seconds)
	figures["few_4"], _ = l.put(streams, l.events, few, seconds)
	figures["few_8"], _ = l.put(l.makeStreams(8), l.events, few, seconds)
	latencies := l.push(l.makeStreams(4), seconds)
	figures["push_p50"] = latencies[len(latencies)/2]
	figures["push_p99"] = latencies[len(latencies)*99/100]
	return figures
}

// makeStreams returns their names, which are their subjects too.
func (l *load) makeStreams(count int) []string {
	js, err := jetstream.New(l.connection)
	must(err)
	names := make([]string, count)
	for i := range names {
		l.streams++
		names[i] = fmt.Sprintf("bench-%d", l.streams)
		config := jetstream.StreamConfig{Name: names[i], Subjects: names[i : i+1], Replicas: nodes}
		await("a new stream", func() error {
			_, err := js.CreateStream(context.Background(), config)
			return err
		})
		l.lead(js, names[i], fmt.Sprintf("node-%d", i%nodes+1))
	}
	return names
}

// lead makes a server the stream's leader: otherwise chance spreads them.
func (l *load) lead(js jetstream.JetStream, name, server string) {
	await(server+" as leader", func() error {
		stream, err := js.Stream(context.Background(), name)
		if err != nil || stream.CachedInfo().Cluster.Leader == server {
			return err
		}
		_, err = l.connection.Request("$JS.API.STREAM.LEADER.STEPDOWN."+name,
			[]byte(`{"placement": {"preferred": "`+server+`"}}`), time.Second)
		return errors.Join(errors.New("another one leads"), err)
	})
}

func await(what string, try func() error) {
	deadline := time.Now().Add(patience)
	for err := try(); err != nil; err = try() {
		if time.Now().After(deadline) {
			log.Fatalf("waited %v for %s: %v", patience, what, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func (l *load) publisher(inFlight int) jetstream.JetStream {
	js, err := jetstream.New(l.connection,
		jetstream.WithPublishAsyncMaxPending(inFlight),
		jetstream.WithPublishAsyncErrHandler(
			func(_ jetstream.JetStream, _ *nats.Msg, err error) { must(err) }))
	must(err)
	return js
}

func publish(js jetstream.JetStream, stream string, data []byte) {
	_, err := js.PublishAsync(stream, data, jetstream.WithStallWait(patience))
	must(err)
}

// put returns records a second, and the servers' microseconds of CPU a record.
func (l *load) put(streams []string, samples [][]byte, inFlight, seconds int) (rate, cpu float64) {
	js := l.publisher(inFlight)
	records := 0
	before, start := l.cpuMicroseconds(), time.Now()
	for ; time.Since(start) < time.Duration(seconds)*time.Second; records++ {
		publish(js, streams[records%len(streams)], samples[records%len(samples)])
	}
	select {
	case <-js.PublishAsyncComplete():
	case <-time.After(patience):
		log.Fatalf("no answer for %v", patience)
	}
	took := time.Since(start).Seconds()
	return float64(records) / took, (l.cpuMicroseconds() - before) / float64(records)
}

// push returns the milliseconds from put to arrival, sorted.
func (l *load) push(streams []string, seconds int) []float64 {
	js := l.publisher(asManyAsItTakes)
	latencies := make([]float64, seconds*perSecond)
	arrived := make(chan float64, len(latencies))
	start := time.Now()
	for _, stream := range streams {
		consumer, err := js.OrderedConsumer(
			context.Background(), stream, jetstream.OrderedConsumerConfig{})
		must(err)
		consuming, err := consumer.Consume(func(message jetstream.Msg) {
			sent := time.Duration(binary.LittleEndian.Uint64(message.Data()))
			arrived <- (time.Since(start) - sent).Seconds() * 1e3
		})
		must(err)
		defer consuming.Stop()
	}
	first := time.Now()
	for i := range latencies {
		time.Sleep(time.Until(first.Add(time.Duration(i) * time.Second / perSecond)))
		data := append([]byte(nil), l.events[i%len(l.events)]...)
		binary.LittleEndian.PutUint64(data, uint64(time.Since(start)))
		publish(js, streams[i%len(streams)], data)
	}
	for i := range latencies {
		select {
		case latencies[i] = <-arrived:
		case <-time.After(patience):
			log.Fatalf("%d of %d records arrived", i, len(latencies))
		}
	}
	sort.Float64s(latencies)
	return latencies
}

// cpuMicroseconds is what all servers have used.
func (l *load) cpuMicroseconds() float64 {
	const microsecondsPerTick = 10_000
	ticks := 0
	for _, process := range l.processes {
		stat, err := os.ReadFile("/proc/" + process + "/stat")
		must(err)
		for _, used := range strings.Fields(string(stat))[13:15] { // By users, by the system.
			n, err := strconv.Atoi(used)
			must(err)
			ticks += n
		}
	}
	return float64(ticks * microsecondsPerTick)
}
