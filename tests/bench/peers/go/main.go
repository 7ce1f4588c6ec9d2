// The Go drivers of tests/bench/peers/compare: Trireme's library, franz-go and
// nats.go. jobs.py describes the protocol.
// Arguments: trireme, kafka or jetstream; the addresses; optionally a CA's file.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

type job struct {
	Verb, Stream, File, Codec, Target string
	Shards, Size, Keys, Count         int
	Readers, Rate, Burst              int
	InFlight                          int `json:"in_flight"`

	samples []byte
}

func (j *job) data(number int) []byte {
	return j.samples[number%(len(j.samples)/j.Size)*j.Size:][:j.Size]
}

func (j *job) isBulk() bool { return j.InFlight == 0 && j.Rate == 0 }

type producer interface {
	put(key int, data []byte)
	flush()
	close()
}

type reader interface {
	// readUntil returns once the checker has seen `count` records.
	readUntil(c *checker, count int)
	close()
}

type broker interface {
	producer(j *job, keys []string) producer
	reader(j *job) reader
}

// workers is a broker with consumer groups. Both calls wait for the start.
type workers interface {
	group(j *job)
	relay(j *job)
}

// checker verifies each record's content, and the order of each key's records.
type checker struct {
	job    *job
	rounds []int // The number of records so far, by key.
	seen   int
	// onRecord, if not nil, gets each record's number.
	onRecord func(number int)
}

func newChecker(j *job) *checker { return &checker{job: j, rounds: make([]int, j.Keys)} }

func check[Text string | []byte](c *checker, key Text, data []byte) {
	index := 0
	for at := len("key-"); at < len(key); at++ {
		index = index*10 + int(key[at]-'0')
	}
	number := index + c.rounds[index]*c.job.Keys
	if number >= c.job.Count || !bytes.Equal(data, c.job.data(number)) {
		log.Fatalf("record %d differs from the one that was put", number)
	}
	c.rounds[index]++
	c.seen++
	if c.onRecord != nil {
		c.onRecord(number)
	}
}

var input = bufio.NewScanner(os.Stdin)

func awaitStart() {
	fmt.Println("ready")
	if !input.Scan() {
		os.Exit(1)
	}
}

func finish(figures map[string]float64) {
	fmt.Println(string(must(json.Marshal(figures))))
}

// startProducer returns a producer that has put the first record of each key.
func startProducer(b broker, j *job) producer {
	keys := make([]string, j.Keys)
	for i := range keys {
		keys[i] = "key-" + strconv.Itoa(i)
	}
	p := b.producer(j, keys)
	for i := range keys {
		p.put(i, j.data(i))
	}
	p.flush()
	return p
}

func put(b broker, j *job) {
	p := startProducer(b, j)
	defer p.close()
	awaitStart()
	for i := j.Keys; i < j.Count; i++ {
		p.put(i%j.Keys, j.data(i))
	}
	p.flush()
	finish(map[string]float64{})
}

func read(b broker, j *job) {
	awaitStart()
	r := b.reader(j)
	defer r.close()
	r.readUntil(newChecker(j), j.Count)
	finish(map[string]float64{})
}

// tail puts at a steady rate while readers follow the whole stream.
func tail(b broker, j *job) {
	p := startProducer(b, j)
	defer p.close()
	origin := time.Now()
	sent := make([]atomic.Int64, j.Count)
	latencies := make([][]float64, j.Readers)
	var caughtUp, done sync.WaitGroup
	for i := range latencies {
		r := b.reader(j)
		defer r.close()
		caughtUp.Add(1)
		done.Go(func() {
			c := newChecker(j)
			r.readUntil(c, j.Keys)
			caughtUp.Done()
			c.onRecord = func(number int) {
				delay := time.Since(origin) - time.Duration(sent[number].Load())
				latencies[i] = append(latencies[i], delay.Seconds()*1e3)
			}
			r.readUntil(c, j.Count)
		})
	}
	caughtUp.Wait()
	awaitStart()
	start := time.Now()
	for i := j.Keys; i < j.Count; i++ {
		due := time.Duration((i-j.Keys)/j.Burst*j.Burst) * time.Second / time.Duration(j.Rate)
		time.Sleep(time.Until(start.Add(due)))
		sent[i].Store(int64(time.Since(origin)))
		p.put(i%j.Keys, j.data(i))
	}
	p.flush()
	done.Wait()
	all := slices.Concat(latencies...)
	slices.Sort(all)
	finish(map[string]float64{"p50_ms": all[len(all)/2], "p99_ms": all[len(all)*99/100]})
}

func main() {
	log.SetFlags(0)
	addresses, authority := strings.Split(os.Args[2], ","), strings.Join(os.Args[3:], "")
	verbs := map[string]func(broker, *job){"put": put, "read": read, "tail": tail}
	var b broker
	switch os.Args[1] {
	case "trireme":
		b = triremeBroker{addresses, authority}
	case "kafka":
		b = kafkaBroker{addresses, authority}
	case "jetstream":
		b = jetStreamBroker{os.Args[2]}
		verbs["create"], verbs["delete"] = createJetStreams, deleteJetStreams
	}
	if w, ok := b.(workers); ok {
		verbs["group"] = func(_ broker, j *job) { w.group(j) }
		verbs["relay"] = func(_ broker, j *job) { w.relay(j) }
	}
	for input.Scan() {
		var j job
		succeed(json.Unmarshal(input.Bytes(), &j))
		if j.File != "" {
			j.samples = must(os.ReadFile(j.File))
		}
		verbs[j.Verb](b, &j)
	}
}

func succeed(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	succeed(err)
	return value
}
