package trireme

import (
	"bytes"
	"crypto/md5"
	"math/big"
	"strconv"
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

// Record is a record as its producer has put it. You may keep it, but it shares its
// memory with up to 1 MiB of other records, so copy what you keep for long.
type Record struct {
	Key            string
	Data           []byte
	ShardID        string
	SequenceNumber string
	// The records of an aggregate share their sequence number.
	SubSequenceNumber uint64
	ArrivalTime       time.Time
	// Headers is nil if there are none. The records of an aggregate share them.
	Headers []Header
}

// Position returns the position after this record, which you can save, and return from
// ChoosePosition or put into Positions. The positions of one shard sort as strings do.
func (r Record) Position() string {
	sub := strconv.FormatUint(r.SubSequenceNumber, 10)
	return r.SequenceNumber + "/0000000"[:max(1, 8-len(sub))] + sub
}

// unpacker turns the stored records of one shard into those that were put.
type unpacker struct {
	shardID       string
	hashKeys      *pb.HashKeyRange // Nil: the shard takes any key.
	decompressAll bool
	warn          func(message string, values ...any)
}

// unpack yields the stored record or its members, and returns false once yield has.
func (u *unpacker) unpack(record Record, yield func(Record) bool) bool {
	record.ShardID = u.shardID
	if hasMagic(record.Data, zstdMagic) {
		record.Data = u.decompress(&record)
	}
	if hasMagic(record.Data, aggregateMagic) {
		if aggregate := parseAggregate(record.Data); aggregate != nil {
			return u.yieldMembers(record, aggregate, yield)
		}
	}
	return yield(record)
}

func hasMagic(data []byte, magic string) bool {
	return len(data) >= len(magic) && string(data[:len(magic)]) == magic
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
	body, isMarked := bytes.CutPrefix(data, []byte(aggregateMagic))
	if !isMarked || len(body) <= md5.Size {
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
func (u *unpacker) decompress(stored *Record) []byte {
	data := stored.Data
	var header zstd.Header
	if header.Decode(data) != nil {
		return data
	}
	isWanted := u.decompressAll || hasMagic(data[header.HeaderSize:], producerMark)
	if !isWanted && stored.Key != aggregateKey {
		return data
	}
	content, err := expandRecord(data)
	if err != nil && isWanted {
		u.warn("a record stays compressed", "sequence_number", stored.SequenceNumber, "error", err)
	}
	// Producers up to release 0.3 did not mark their frames.
	if err == nil && (isWanted || parseAggregate(content) != nil) {
		return content
	}
	return data
}
