//go:build !gc || purego || !(amd64 || arm64)

package trireme

import (
	"bytes"
	"runtime"
	"strconv"
)

// thisGoroutine returns an ID that is never reused. It takes microseconds.
func thisGoroutine() uint64 {
	var trace [40]byte // It begins with "goroutine 7 ".
	id, _ := strconv.ParseUint(string(bytes.Fields(trace[:runtime.Stack(trace[:], false)])[1]), 10, 64)
	return id
}
