//go:build !gc || purego || !(amd64 || arm64)

package trireme

func thisGoroutine() uint64 { return goroutineID() }
