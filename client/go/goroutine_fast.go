//go:build gc && !purego && (amd64 || arm64)

package trireme

// thisGoroutine returns the address of the runtime's record of this goroutine. No
// other running goroutine has it, but a later one can.
func thisGoroutine() uint64
