package trireme

import (
	"bytes"
	"encoding/binary"
	"unicode/utf8"

	pb "trireme.dev/trireme/triremev1"
)

// The format is in docs/guides/grpc.md#encoded-records.
const (
	recordPrefixBytes = 8
	headerPrefixBytes = 4

	headersMax         = 100
	headerNameBytesMax = 256
	headerBytesMax     = 32 << 10
)

// Header is metadata that is stored with a record. A record has up to 100 headers,
// whose names may repeat. Each counts as its name, its value and 4 bytes, toward
// the record's size and toward a limit of 32 KiB.
type Header struct {
	Name  string // 1 to 256 bytes of UTF-8.
	Value []byte
}

func headerMessages(headers []Header) (messages []*pb.RecordHeader) {
	for _, header := range headers {
		messages = append(messages, &pb.RecordHeader{Name: header.Name, Value: bytes.Clone(header.Value)})
	}
	return messages
}

func encodedBytes(headers []Header) (bytes int) {
	for _, header := range headers {
		bytes += headerPrefixBytes + len(header.Name) + len(header.Value)
	}
	return bytes
}

func checkHeaders(headers []Header) *Error {
	if len(headers) > headersMax {
		return invalid("the record has %d headers; the limit is %d", len(headers), headersMax)
	}
	for i, header := range headers {
		if header.Name == "" || len(header.Name) > headerNameBytesMax {
			return invalid("the name of header %d has %d bytes; it must have 1 to %d",
				i+1, len(header.Name), headerNameBytesMax)
		}
		if !utf8.ValidString(header.Name) {
			return invalid("the name of header %d is not UTF-8", i+1)
		}
	}
	if bytes := encodedBytes(headers); bytes > headerBytesMax {
		return invalid("the record's headers have %d bytes; the limit is %d, and each header counts as "+
			"its name, its value and %d bytes", bytes, headerBytesMax, headerPrefixBytes)
	}
	return nil
}

// appendRecord needs a message that has passed its check.
func appendRecord(encoded []byte, m *Message) []byte {
	bodyBytes := encodedBytes(m.Headers) + len(m.Data)
	prefix := uint64(len(m.Key)) | uint64(len(m.Headers))<<24 | uint64(bodyBytes)<<32
	encoded = append(binary.LittleEndian.AppendUint64(encoded, prefix), m.Key...)
	for _, header := range m.Headers {
		encoded = binary.LittleEndian.AppendUint32(encoded, uint32(len(header.Name)|len(header.Value)<<16))
		encoded = append(append(encoded, header.Name...), header.Value...)
	}
	return append(encoded, m.Data...)
}

// encodedRecord begins with a whole record, and more can follow.
type encodedRecord []byte

func (r encodedRecord) keyEnd() int      { return recordPrefixBytes + int(binary.LittleEndian.Uint16(r)) }
func (r encodedRecord) end() int         { return r.keyEnd() + int(binary.LittleEndian.Uint32(r[4:])) }
func (r encodedRecord) headerCount() int { return int(r[3]) }
func (r encodedRecord) key() []byte      { return r[recordPrefixBytes:r.keyEnd()] }

// body is the headers and the data. An append to it leaves the next record intact.
func (r encodedRecord) body() []byte {
	end := r.end()
	return r[r.keyEnd():end:end]
}

// beginsWithRecord reports whether the bytes are safe to use as an encodedRecord.
func beginsWithRecord(bytes []byte) bool {
	if len(bytes) < recordPrefixBytes || bytes[2] != 0 {
		return false
	}
	r := encodedRecord(bytes)
	if uint64(r.keyEnd())+uint64(binary.LittleEndian.Uint32(r[4:])) > uint64(len(r)) {
		return false
	}
	for i, body := 0, r.body(); i < r.headerCount(); i++ {
		if len(body) < headerPrefixBytes {
			return false
		}
		_, end := headerEnds(body)
		if end > len(body) {
			return false
		}
		body = body[end:]
	}
	return true
}

func headerEnds(body []byte) (ofName, ofValue int) {
	ofName = headerPrefixBytes + int(binary.LittleEndian.Uint16(body))
	return ofName, ofName + int(binary.LittleEndian.Uint16(body[2:]))
}

// cutHeader takes the first header off the body of an encodedRecord.
func cutHeader(body []byte) (name, value, rest []byte) {
	ofName, ofValue := headerEnds(body)
	return body[headerPrefixBytes:ofName], body[ofName:ofValue:ofValue], body[ofValue:]
}
