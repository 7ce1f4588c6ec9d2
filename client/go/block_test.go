package trireme

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	pb "trireme.dev/trireme/triremev1"
)

var traced = []Header{{"trace", []byte{0, 255}}, {"größe", []byte{}}, {"trace", []byte("2")}}

// numbered returns messages that have their places as their data, and compress well.
func numbered(count int) (messages []Message) {
	for i := range count {
		messages = append(messages, Message{Key: fmt.Sprint("key-", i%50), Data: fmt.Appendf(nil, "%0100d", i)})
	}
	return messages
}

func delivered(after string, batch *pb.ConsumeBatch) (records []Record, err error) {
	err = (&unpacker{shardID: "0"}).unpackBatch(batch, after, func(some []Record) error {
		records = append(records, some...)
		return nil
	})
	return records, err
}

func batchOf(blocks ...*pb.RecordBlock) *pb.ConsumeBatch {
	return &pb.ConsumeBatch{ShardId: "0", Blocks: blocks}
}

func positionOf(place int) string { return numberOf(place) + "/0000000" }

func TestARecordHasTheDocumentedBytes(t *testing.T) {
	got := appendRecord(nil, &Message{Key: "ky", Data: []byte("data"), Headers: []Header{{"n", []byte("val")}}})
	if want := "\x02\x00\x00\x01\x0c\x00\x00\x00ky\x01\x00\x03\x00nvaldata"; string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSequenceNumbersAreTwoToTheEightyApart(t *testing.T) {
	for _, first := range []string{numberOf(0), numberOf(77777), "48" + strings.Repeat("9", 54), strings.Repeat("0", 56)} {
		numbers := numbersFrom(first, 3000)
		number, _ := new(big.Int).SetString(first, 10)
		for i := range 3000 {
			if want := fmt.Sprintf("%056d", number); numbers.at(i) != want {
				t.Fatalf("got %s, want %s", numbers.at(i), want)
			}
			number.Add(number, new(big.Int).Lsh(big.NewInt(1), 80))
		}
	}
}

func TestEmptyDataIsNilInBothForms(t *testing.T) {
	batch := batchOf(blockOf(1, Message{Key: "k"}, Message{Key: "k", Headers: traced}))
	batch.Records = []*pb.Record{{SequenceNumber: numberOf(0)}}
	records, err := delivered("", batch)
	check(t, err)
	if len(records) != 3 || slices.ContainsFunc(records, func(r Record) bool { return r.Data != nil }) {
		t.Errorf("got %#v", records)
	}
}

func TestBlocksGiveTheRecordsAfterThePosition(t *testing.T) {
	messages := numbered(2503)
	messages[7].Headers, messages[2501].Headers, messages[2502].Key = traced, traced[:1], ""
	batch := batchOf(blockOf(0, messages[:2500]...), blockOf(2500, messages[2500:]...))
	if batch.Blocks[0].Compression == batch.Blocks[1].Compression {
		t.Fatal("only the first block should be compressed")
	}
	records, err := delivered(positionOf(4), batch)
	check(t, err)
	for _, record := range records { // That must not change the next record or header.
		_, _ = append(record.Data, "overwritten by an append"...), append(record.Headers, Header{})
		for _, header := range record.Headers {
			_ = append(header.Value, "overwritten"...)
		}
	}
	for i, message := range messages[5:] {
		want := Record{Key: message.Key, Data: message.Data, Headers: message.Headers, ShardID: "0",
			SequenceNumber: numberOf(5 + i), ArrivalTime: time.UnixMilli(1234).UTC()}
		if len(records) != 2498 || !reflect.DeepEqual(records[i], want) {
			t.Fatalf("got %v of %d, want %v", records[i], len(records), want)
		}
	}
}

func TestTheMembersOfAnAggregateInheritItsHeaders(t *testing.T) {
	data := sealed(bodyOf("b", "c"))
	single := &pb.Record{SequenceNumber: numberOf(0), Data: data,
		Headers: []*pb.RecordHeader{{Name: traced[0].Name, Value: traced[0].Value}}}
	for _, batch := range []*pb.ConsumeBatch{
		{Records: []*pb.Record{single, {SequenceNumber: numberOf(1)}}},
		batchOf(blockOf(0, Message{Data: data, Headers: traced[:1]}, Message{})),
	} {
		records, err := delivered(positionOf(0), batch)
		if err != nil || len(records) != 2 || records[0].Key != "c" || !reflect.DeepEqual(records[0].Headers, traced[:1]) ||
			records[1].Headers != nil || records[1].SubSequenceNumber != 0 {
			t.Error(records, err)
		}
	}
}

func TestNoRecordOfABadBlockIsDelivered(t *testing.T) {
	compressed := func(frames ...[]byte) func(*pb.RecordBlock) {
		return func(b *pb.RecordBlock) {
			b.Compression, b.EncodedRecords = pb.Compression_COMPRESSION_ZSTD, slices.Concat(frames...)
		}
	}
	frame := zstd.EncodeTo(nil, blockOf(1, numbered(3)...).EncodedRecords)
	for want, spoil := range map[string]func(*pb.RecordBlock){
		"has 3 records, but declares 4": func(b *pb.RecordBlock) { b.RecordCount++ },
		"has 3 records, but declares 2": func(b *pb.RecordBlock) { b.RecordCount-- },
		"has 0 records":                 func(b *pb.RecordBlock) { b.RecordCount, b.EncodedRecords = 0, nil },
		"record 4 is malformed":         func(b *pb.RecordBlock) { b.EncodedRecords = append(b.EncodedRecords, 0) },
		"record 3 is malformed":         func(b *pb.RecordBlock) { b.EncodedRecords = b.EncodedRecords[:338] },
		"record 2 is malformed":         func(b *pb.RecordBlock) { b.EncodedRecords[113+2] = 1 },
		"record 1 is malformed":         func(b *pb.RecordBlock) { b.EncodedRecords[3] = 1 },
		"does not have 56 digits":       func(b *pb.RecordBlock) { b.FirstSequenceNumber = "7" },
		"compression 9 is unknown":      func(b *pb.RecordBlock) { b.Compression = 9 },
		"declares 11534337 bytes":       compressed(zstd.EncodeTo(nil, make([]byte, blockBytesMax+1))),
		"exceeds configured limit":      compressed(frame, frame),
		"CRC check failed":              compressed(frame[:len(frame)-1], []byte{^frame[len(frame)-1]}),
	} {
		bad := blockOf(1, numbered(3)...)
		spoil(bad)
		records, err := delivered("", batchOf(blockOf(0, Message{}), bad))
		if len(records) != 1 || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %d records and %v, want 1 and %s", len(records), err, want)
		}
	}
}

func TestABlockThatCannotBeDecompressedIsReadAgainAsRecords(t *testing.T) {
	var log bytes.Buffer
	node := &fakeNode{shards: 1, log: slog.New(slog.NewTextHandler(&log, nil))}
	bad := blockOf(1, Message{Data: []byte("1")})
	bad.Compression = pb.Compression_COMPRESSION_ZSTD
	node.consume = func(open *pb.ConsumeOpen, call pb.Consumers_ConsumeServer) error {
		switch {
		case len(open.Shards) == 0:
			sendBatch(call, batchOf(blockOf(0, Message{Data: []byte("0")}), bad))
			sendBatch(call, batchOf(blockOf(2, Message{Data: []byte("after a gap")})))
		case !open.AcceptsBlocks && open.Shards[0].Position == positionOf(0):
			records := []*pb.UnpackedRecord{{SequenceNumber: numberOf(1), Data: []byte("1")}}
			sendBatch(call, &pb.ConsumeBatch{ShardId: "0", UserRecords: records, WantsProgress: true, MillisBehindLatest: 7})
			for {
				request, err := call.Recv()
				if err != nil || strings.Contains(request.String(), positionOf(1)) {
					return errors.New("the call breaks")
				}
			}
		case open.AcceptsBlocks && open.Shards[0].Position == positionOf(1):
			sendBatch(call, batchOf(blockOf(1, Message{}, Message{Data: []byte("2")})))
		default:
			return rejection("InvalidArgumentException", open.String())
		}
		<-call.Context().Done()
		return nil
	}
	subscriber, err := node.connect(t).Subscribe(t.Context(), "s", nil)
	check(t, err)
	defer subscriber.Close()
	for place := range 3 {
		record, err := subscriber.Next(t.Context())
		saved := subscriber.Positions()["0"]
		if err != nil || string(record.Data) != fmt.Sprint(place) || saved != positionOf(place) {
			t.Fatal(record, saved, err)
		}
		if lag := subscriber.Lag(); (lag == 7*time.Millisecond) != (place == 1) {
			t.Error(place, lag)
		}
	}
	if strings.Count(log.String(), "cannot decompress a block") != 1 {
		t.Error(log.String())
	}
}

func FuzzBlock(f *testing.F) {
	dice := rand.New(rand.NewPCG(1, 1))
	plain := blockOf(0, Message{Key: "k", Headers: traced}, Message{Data: make([]byte, 300), Headers: traced[:1]})
	for _, seed := range slices.Repeat([][]byte{plain.EncodedRecords, zstd.EncodeTo(nil, plain.EncodedRecords)}, 1000) {
		mutated := bytes.Clone(seed)
		mutated[dice.IntN(min(len(seed), 70))] = byte(dice.Uint32())
		f.Add(mutated, hasMagic(seed, zstdMagic))
	}
	f.Fuzz(func(t *testing.T, data []byte, isCompressed bool) {
		message := &pb.RecordBlock{FirstSequenceNumber: numberOf(0), RecordCount: 2, EncodedRecords: data}
		if isCompressed {
			message.Compression = pb.Compression_COMPRESSION_ZSTD
		}
		encoded, _ := expandBlock(message)
		block, err := parseBlock(message, encoded)
		if err != nil {
			return
		}
		var again []byte
		for range message.RecordCount {
			record := block.next()
			again = appendRecord(again, &Message{Key: record.Key, Data: record.Data, Headers: record.Headers})
		}
		if !bytes.Equal(again, encoded) {
			t.Errorf("%q became %q", encoded, again)
		}
	})
}
