package trireme

import (
	"crypto/rand"
	"encoding/hex"
)

// RandomID returns a new ID for a producer or a worker.
func RandomID() string {
	var id [16]byte
	if _, err := rand.Read(id[:]); err != nil {
		panic(err)
	}
	return hex.EncodeToString(id[:])
}
