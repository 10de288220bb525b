package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
)

// A collection repeats what collections.json says.
type collection struct {
	name         string
	organisation string // It is empty if both organisations are members.
	blocksToLive uint64
}

var collections = []collection{{name: "lasting"}, {name: "brief", blocksToLive: 100}, {name: "internal", organisation: "org1"}}

func (c collection) admits(m *member) bool {
	return c.organisation == "" || c.organisation == m.organisation
}

// A private value begins with a marker: random bytes around a tag. Compression leaves it intact, so files can be
// searched for all values in one pass.
const (
	markerTag    = "\xa7\x1d"
	markerMargin = 8
	markerLength = 2*markerMargin + len(markerTag)

	smallValueBytes = 500
	largeValueBytes = 100_000
)

func secretKey(number int) string { return fmt.Sprintf("secret%08d", number) }

// secretValue derives the value from the key. One value in 64 is large.
func secretValue(key string) []byte {
	seed := sha256.Sum256([]byte("value of " + key))
	size := smallValueBytes
	if seed[0]%64 == 0 {
		size = largeValueBytes
	}
	value := make([]byte, size)
	_, _ = rand.NewChaCha8(seed).Read(value)
	copy(value[markerMargin:], markerTag)
	return value
}

func markerOf(key string) string { return string(secretValue(key)[:markerLength]) }

// markersBelow returns the markers in the files below a folder, each with one file that has it.
func markersBelow(folder string) (map[string]string, error) {
	found := map[string]string{}
	return found, filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		var rest []byte
		if err == nil && entry.Type().IsRegular() {
			rest, err = os.ReadFile(path)
		}
		for len(rest) >= markerLength {
			at := bytes.Index(rest[markerMargin:len(rest)-markerMargin], []byte(markerTag))
			if at < 0 {
				break
			}
			found[string(rest[at:at+markerLength])] = path
			rest = rest[at+1:]
		}
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("a compaction has replaced %s during the search", path)
		}
		return err
	})
}

// keysIn returns those keys whose markers are in the result of markersBelow.
func keysIn(files map[string]string, keys []string) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return files[markerOf(key)] == "" })
}

func digest(content []byte) []byte {
	sum := sha256.Sum256(content)
	return sum[:]
}
