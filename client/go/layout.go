package trireme

import (
	"bytes"
	"crypto/md5"
	"hash/maphash"
	"math/big"
	"slices"

	pb "trireme.dev/trireme/triremev1"
)

const (
	cachedKeys = 8192
	// A short-lived producer does not pay for the cache.
	hashesBeforeCaching = 4096
)

var cacheSeed = maphash.MakeSeed()

// hashKey is big-endian.
type hashKey [md5.Size]byte

func parseHashKey(decimal string) (key hashKey) {
	if number, isValid := new(big.Int).SetString(decimal, 10); isValid && number.BitLen() <= 8*len(key) {
		number.FillBytes(key[:])
	}
	return key
}

// layout is the open shards of a stream, by their first hash keys. It may be out
// of date. Once it is made, only the sender's goroutine uses it.
type layout struct {
	streamID string
	shards   []openShard
	isStale  bool // One of its shards is known to be closed.
	hashes   int
	cache    *[cachedKeys]cachedKey
}

type openShard struct {
	id          string
	rangeDigest uint64
	start       hashKey
}

// cachedKey saves the MD5 of a key that repeats. A UUID fits.
type cachedKey struct {
	shard  uint32
	length uint8
	text   [43]byte
}

func layoutOf(listed *pb.ListShardsResponse) *layout {
	l := &layout{streamID: listed.StreamId}
	for _, shard := range listed.Shards {
		if shard.SequenceNumberRange.GetEndingSequenceNumber() == "" {
			start := parseHashKey(shard.HashKeyRange.GetStartingHashKey())
			l.shards = append(l.shards, openShard{shard.ShardId, shard.RangeDigest, start})
		}
	}
	if len(l.shards) == 0 {
		return nil
	}
	slices.SortFunc(l.shards, func(a, b openShard) int { return a.compare(b.start) })
	return l
}

func (s openShard) compare(key hashKey) int { return bytes.Compare(s.start[:], key[:]) }

func (l *layout) shardOfHash(key hashKey) uint32 {
	// The first shard starts at 0.
	shard, isStart := slices.BinarySearchFunc(l.shards[1:], key, openShard.compare)
	if isStart {
		shard++
	}
	return uint32(shard)
}

// shardOf needs a key that is not empty.
func (l *layout) shardOf(key []byte) uint32 {
	if len(l.shards) == 1 {
		return 0
	}
	if l.cache == nil || len(key) > len(cachedKey{}.text) {
		if l.hashes++; l.hashes == hashesBeforeCaching {
			l.cache = new([cachedKeys]cachedKey)
		}
		return l.shardOfHash(md5.Sum(key))
	}
	cached := &l.cache[maphash.Bytes(cacheSeed, key)%cachedKeys]
	if !bytes.Equal(cached.text[:cached.length], key) {
		cached.shard, cached.length = l.shardOfHash(md5.Sum(key)), uint8(copy(cached.text[:], key))
	}
	return cached.shard
}

// sort fills w.sorted, and keeps the order within a shard.
func (l *layout) sort(w *wave) {
	starts := make([]int, len(l.shards)+1)
	for place := range uint32(len(w.puts)) {
		var shard uint32
		if decimal, hasHashKey := w.hashKeys[place]; hasHashKey {
			shard = l.shardOfHash(parseHashKey(decimal))
		} else {
			shard = l.shardOf(w.record(place).key())
		}
		w.puts[place].shard = shard
		starts[shard+1]++
	}
	for shard := range l.shards {
		starts[shard+1] += starts[shard]
	}
	for place := range w.puts {
		shard := w.puts[place].shard
		w.sorted[starts[shard]] = pendingRecord{place: uint32(place), shard: shard}
		starts[shard]++
	}
}
