package trireme

import (
	"bytes"
	"crypto/md5"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"

	pb "trireme.dev/trireme/triremev1"
)

var lowerHalf = &pb.HashKeyRange{StartingHashKey: "0", EndingHashKey: "170141183460469231731687303715884105727"}

func sealed(body []byte) []byte {
	digest := md5.Sum(body)
	return slices.Concat([]byte(aggregateMagic), body, digest[:])
}

func bodyOf(keys ...string) []byte {
	aggregate := &pb.AggregatedRecord{PartitionKeyTable: keys}
	for i, key := range keys {
		aggregate.Records = append(aggregate.Records,
			&pb.AggregatedRecord_Record{PartitionKeyIndex: new(uint64(i)), Data: []byte(key)})
	}
	body, _ := proto.Marshal(aggregate)
	return body
}

func frameOf(content []byte, mark string) []byte {
	frame := zstd.EncodeTo(nil, content)
	var header zstd.Header
	_ = header.Decode(frame)
	return slices.Concat(frame[:header.HeaderSize], []byte(mark), frame[header.HeaderSize:])
}

func unpacked(key string, data []byte) (all []string) {
	u := unpacker{hashKeys: lowerHalf, warn: func(string, ...any) {}}
	u.unpack(Record{Key: key, Data: data}, func(record Record) bool {
		all = append(all, string(record.Data))
		return true
	})
	return all
}

func TestUnpack(t *testing.T) {
	// The MD5 of "b" begins with 92, and that of "c" with 4a.
	both := sealed(bodyOf("b", "c"))
	own, bomb := frameOf([]byte("text"), ""), frameOf(make([]byte, 10<<20), producerMark)
	for name, test := range map[string]struct {
		key  string
		data []byte
		want []string
	}{
		"the KPL's records of other shards": {"a", both, []string{"c"}},
		"another library's aggregate":       {"b", both, []string{"b", "c"}},
		"a wrong digest":                    {"a", both[:len(both)-1], []string{string(both[:len(both)-1])}},
		"a producer's frame":                {"k", frameOf([]byte("text"), producerMark), []string{"text"}},
		"an aggregate of release 0.3":       {"a", frameOf(both, ""), []string{"c"}},
		"the user's own frame":              {"a", own, []string{string(own)}},
		"a frame that expands too much":     {"k", bomb, []string{string(bomb)}},
	} {
		if got := unpacked(test.key, test.data); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %.40q, want %.40q", name, got, test.want)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	dice := rand.New(rand.NewPCG(1, 1))
	body := bodyOf("b", "größe")
	for _, seed := range slices.Repeat([][]byte{body, frameOf(sealed(body), producerMark)}, 2000) {
		mutated := bytes.Clone(seed)
		mutated[dice.IntN(len(seed))] = byte(dice.Uint32())
		f.Add(mutated)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, stored := range [][]byte{data, sealed(data)} {
			size := 0
			for _, record := range unpacked(aggregateKey, stored) {
				size += len(record)
			}
			if size > len(stored)*compressionRatioMax {
				t.Errorf("%d bytes became %d", len(stored), size)
			}
		}
	})
}
