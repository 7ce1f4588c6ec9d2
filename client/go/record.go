package trireme

import (
	"bytes"
	"crypto/md5"
	"iter"
	"math/big"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"

	pb "trireme.dev/trireme/triremev1"
)

// The formats are in docs/reference/contract.md#aggregated-records.
const (
	aggregateMagic   = "\xf3\x89\x9a\xc2"
	aggregateKey     = "a"
	hashKeyDigitsMax = 39
	// A sub-sequence number after those of all records in an aggregate.
	wholeRecord = 1 << 20

	zstdMagic            = "\x28\xb5\x2f\xfd"
	producerMark         = "\x00\x00\x00"
	decompressedBytesMax = 64 << 20
	compressionRatioMax  = 1000
)

// Record is a record as its producer has put it.
type Record struct {
	Key            string
	Data           []byte
	ShardID        string
	SequenceNumber string
	// The records of an aggregate share their sequence number.
	SubSequenceNumber uint64
	ArrivalTime       time.Time
}

// unpacker turns the stored records of one shard into those that were put.
type unpacker struct {
	shardID       string
	hashKeys      *pb.HashKeyRange // Nil: the shard takes any key.
	decompressAll bool
	warn          func(message string, values ...any)
}

func (u *unpacker) records(all []*pb.Record) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		for _, stored := range all {
			record := Record{
				Key:            stored.PartitionKey,
				Data:           u.decompress(stored),
				ShardID:        u.shardID,
				SequenceNumber: stored.SequenceNumber,
				ArrivalTime:    stored.ApproximateArrivalTimestamp.AsTime(),
			}
			if aggregate := parseAggregate(record.Data); aggregate != nil {
				if !u.yieldMembers(record, aggregate, yield) {
					return
				}
			} else if !yield(record) {
				return
			}
		}
	}
}

func (u *unpacker) yieldMembers(record Record, aggregate *pb.AggregatedRecord, yield func(Record) bool) bool {
	keys, members := aggregate.PartitionKeyTable, aggregate.Records
	first, hasFirst := new(big.Int).SetString(u.hashKeys.GetStartingHashKey(), 10)
	last, hasLast := new(big.Int).SetString(u.hashKeys.GetEndingHashKey(), 10)
	// After a reshard, the KPL puts the records of other shards again.
	checksKeys := hasFirst && hasLast && record.Key == aggregateKey && len(members) > 0 &&
		keys[members[0].GetPartitionKeyIndex()] != aggregateKey
	var hash big.Int
	for place, member := range members {
		record.Key, record.Data = keys[member.GetPartitionKeyIndex()], member.Data
		record.SubSequenceNumber = uint64(place)
		if checksKeys {
			if index := member.ExplicitHashKeyIndex; index != nil {
				hash.SetString(aggregate.ExplicitHashKeyTable[*index], 10)
			} else {
				digest := md5.Sum([]byte(record.Key))
				hash.SetBytes(digest[:])
			}
			if hash.Cmp(first) < 0 || hash.Cmp(last) > 0 {
				continue
			}
		}
		if !yield(record) {
			return false
		}
	}
	return true
}

// parseAggregate returns nil unless data is a well-formed aggregate.
func parseAggregate(data []byte) *pb.AggregatedRecord {
	body, hasMagic := bytes.CutPrefix(data, []byte(aggregateMagic))
	if !hasMagic || len(body) <= md5.Size {
		return nil
	}
	body, digest := body[:len(body)-md5.Size], body[len(body)-md5.Size:]
	aggregate := new(pb.AggregatedRecord)
	if md5.Sum(body) != [md5.Size]byte(digest) || proto.Unmarshal(body, aggregate) != nil ||
		len(aggregate.Records) > wholeRecord {
		return nil
	}
	for _, key := range aggregate.PartitionKeyTable {
		if len(key) > 4*keyCharactersMax {
			return nil
		}
	}
	for _, key := range aggregate.ExplicitHashKeyTable {
		if len(key) > hashKeyDigitsMax || !isDecimal(key) {
			return nil
		}
	}
	for _, member := range aggregate.Records {
		index := member.ExplicitHashKeyIndex
		if member.GetPartitionKeyIndex() >= uint64(len(aggregate.PartitionKeyTable)) ||
			index != nil && *index >= uint64(len(aggregate.ExplicitHashKeyTable)) {
			return nil
		}
	}
	return aggregate
}

// decompress leaves a frame that the user has made as it is.
func (u *unpacker) decompress(stored *pb.Record) []byte {
	data := stored.Data
	var header zstd.Header
	if !bytes.HasPrefix(data, []byte(zstdMagic)) || header.Decode(data) != nil {
		return data
	}
	isWanted := u.decompressAll || bytes.HasPrefix(data[header.HeaderSize:], []byte(producerMark))
	if !isWanted && stored.PartitionKey != aggregateKey {
		return data
	}
	content, err := expand(data)
	if err != nil && isWanted {
		u.warn("a record stays compressed", "sequence_number", stored.SequenceNumber, "error", err)
	}
	// Producers up to release 0.3 did not mark their frames.
	if err == nil && (isWanted || parseAggregate(content) != nil) {
		return content
	}
	return data
}

var decoders sync.Pool

func expand(frame []byte) (content []byte, err error) {
	decoder, isReused := decoders.Get().(*zstd.Decoder)
	if !isReused {
		decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderMaxMemory(decompressedBytesMax))
		if err != nil {
			return nil, err
		}
	}
	defer decoders.Put(decoder)
	content, err = decoder.DecodeAll(frame, nil)
	if err == nil && len(content) > len(frame)*compressionRatioMax {
		return nil, zstd.ErrDecoderSizeExceeded
	}
	return content, err
}
