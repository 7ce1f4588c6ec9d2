package trireme

import (
	"cmp"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/klauspost/compress/zstd"

	pb "trireme.dev/trireme/triremev1"
)

const (
	// A node compresses fewer bytes better, together with other records.
	compressedBytesMin = 8 << 10
	// After records that did not shrink, this many batches are not tried.
	skippedBatches = 31

	blockBytesMax  = 11 << 20
	windowBytesMax = 32 << 20
	// The decoder copies faster if it may write this far beyond the end.
	decoderSlackBytes = 16
)

// compressor compresses the batches of one producer, on any number of goroutines.
type compressor struct {
	isDisabled bool
	level      zstd.EncoderLevel
	skipsLeft  atomic.Int32
}

type encoder struct {
	*zstd.Encoder
	frame []byte
}

var encoders [zstd.SpeedBestCompression + 1]sync.Pool // By level.

func newCompressor(options *ProducerOptions) *compressor {
	level := zstd.EncoderLevelFromZstd(cmp.Or(options.CompressionLevel, 1))
	return &compressor{isDisabled: options.DisableCompression, level: level}
}

// compress overwrites the encoded records with their frame, if that saves an eighth.
func (c *compressor) compress(run *pb.RecordBatch) {
	plain := run.EncodedRecords
	if c.isDisabled || len(plain) < compressedBytesMin || c.skipsLeft.Load() > 0 && c.skipsLeft.Add(-1) >= 0 {
		return
	}
	e, isReused := encoders[c.level].Get().(*encoder)
	if !isReused {
		e = new(encoder)
		// It fails only for invalid options. A frame has its size and a checksum by default.
		e.Encoder, _ = zstd.NewWriter(nil, zstd.WithEncoderLevel(c.level),
			zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(batchBytesMax))
	}
	defer encoders[c.level].Put(e)
	if e.frame = e.EncodeAll(plain, e.frame[:0]); len(e.frame) > len(plain)-len(plain)/8 {
		c.skipsLeft.Store(skippedBatches)
		return
	}
	run.EncodedRecords, run.Compression = append(plain[:0], e.frame...), pb.Compression_COMPRESSION_ZSTD
}

// decoderPool has decoders with the same options.
type decoderPool struct {
	options []zstd.DOption
	idle    sync.Pool
}

var (
	blockDecoders = decoderPool{options: []zstd.DOption{zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderMaxWindow(windowBytesMax), zstd.WithDecodeAllCapLimit(true)}}
	recordDecoders = decoderPool{options: []zstd.DOption{zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderMaxMemory(decompressedBytesMax)}}
)

func (p *decoderPool) decode(frame, into []byte) (_ []byte, err error) {
	decoder, isReused := p.idle.Get().(*zstd.Decoder)
	if !isReused {
		if decoder, err = zstd.NewReader(nil, p.options...); err != nil {
			return nil, err
		}
	}
	defer p.idle.Put(decoder)
	return decoder.DecodeAll(frame, into)
}

// expandBlock returns the block's encoded records.
func expandBlock(block *pb.RecordBlock) ([]byte, error) {
	if block.Compression == pb.Compression_COMPRESSION_UNSPECIFIED {
		return block.EncodedRecords, nil
	}
	if block.Compression != pb.Compression_COMPRESSION_ZSTD {
		return nil, fmt.Errorf("compression %v is unknown", block.Compression)
	}
	var header zstd.Header
	if err := header.Decode(block.EncodedRecords); err != nil {
		return nil, err
	}
	size := header.FrameContentSize
	if size == 0 || size > blockBytesMax {
		return nil, fmt.Errorf("the frame declares %d bytes; it must have 1 to %d", size, blockBytesMax)
	}
	encoded, err := blockDecoders.decode(block.EncodedRecords, make([]byte, 0, size+decoderSlackBytes))
	if err == nil && uint64(len(encoded)) != size {
		return nil, zstd.ErrFrameSizeMismatch
	}
	return encoded, err
}

// expandRecord returns the content of a frame that is one record's data.
func expandRecord(frame []byte) ([]byte, error) {
	content, err := recordDecoders.decode(frame, nil)
	if err == nil && len(content) > len(frame)*compressionRatioMax {
		return nil, zstd.ErrDecoderSizeExceeded
	}
	return content, err
}
