package trireme

import (
	"encoding/binary"
	"math/bits"
	"strings"
	"unsafe"
)

const (
	sequenceDigits = 56
	// Consecutive records' sequence numbers differ by 2^80.
	sequenceStep = "00000000000000000000000000000001208925819614629174706176"
)

// digitWords is a sequence number's text, with eight digits in each word.
type digitWords [sequenceDigits / 8]uint64

var stepWords = wordsOf(sequenceStep)

func wordsOf(number string) (words digitWords) {
	for i := range words {
		words[i] = binary.BigEndian.Uint64([]byte(number[8*i:][:8]))
	}
	return words
}

func isDecimal(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

func isSequenceNumber(text string) bool { return len(text) == sequenceDigits && isDecimal(text) }

// sequenceNumbers is those of consecutive records, concatenated.
type sequenceNumbers string

// numbersFrom needs a first number that has passed isSequenceNumber.
func numbersFrom(first string, count int) sequenceNumbers {
	const ones = 0x0101010101010101
	text := make([]byte, count*sequenceDigits)
	words := wordsOf(first)
	for rest := text; len(rest) > 0; rest = rest[sequenceDigits:] {
		number, carry := (*[sequenceDigits]byte)(rest), uint64(0)
		for i := len(words) - 1; i >= 0; i-- {
			binary.BigEndian.PutUint64(number[8*i:], words[i])
			if carry == 0 && stepWords[i] == '0'*ones {
				continue
			}
			// Each byte becomes the sum of its digits plus 246, so it overflows into the next
			// byte from 10 on. The bytes that did not overflow have their top bit set.
			var sum uint64
			sum, carry = bits.Add64(words[i], stepWords[i]+(246-2*'0')*ones, carry)
			words[i] = sum - (sum>>7&ones)*246 + '0'*ones
		}
	}
	return sequenceNumbers(unsafe.String(unsafe.SliceData(text), len(text)))
}

func (n sequenceNumbers) at(place int) string {
	return string(n[place*sequenceDigits:][:sequenceDigits])
}
