package main

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

var operations = []string{"read-public", "read-private", "list-public", "list-private", "write-public", "write-private",
	"delete-public", "delete-private", "purge-private", "expire-private", "supply-public", "supply-private",
	"catchup-public", "catchup-private", "idle-public", "idle-private", "replay-blocks", "replay-filtered", "replay-events",
	"replay-private", "listen-blocks", "listen-filtered", "listen-events", "listen-private", "connect-public"}

// shapes has the choices of a sample for each property. An empty choice leaves the default.
var shapes = [][]string{{"", "", "keys=10", "keys=100", "keys=1000", "keys=10000"}, {"", "scattered"}, {"", "block=100"},
	{"", "users=100000"}, {"", "", "lost"}, {"", "shared"}}

var namedRows = map[string]string{
	"purges":      "purge-private,keys=100,calls=20,block=20,ledger=2000,import=2000,scattered",
	"expiry":      "expire-private,keys=10,calls=100,seconds=200,ledger=200000,import=1000,scattered,shared",
	"expiry-hour": "expire-private,keys=10,calls=1900,seconds=3800,ledger=200000,import=1000,scattered,shared",
	"users":       "catchup-public,calls=20000,block=100,users=100000,scattered",
	"reads":       "read-private,calls=200,ledger=10000,import=2500,scattered",
	"ranges":      "list-private,keys=100,calls=50,ledger=10000,import=2500,scattered",
	"lost":        "idle-private,lost",
}

// These bound the default number of calls.
const (
	maxCalls, maxBlocks          = 500, 100
	keysOfARow, listedKeysOfARow = 4000, 50000
)

// A row is an operation in a shape. README.md explains the properties.
type row struct {
	name, operation, data                                                  string
	keys, calls, block, users, bytes, ledger, imported, seconds, listeners int
	private, scattered, lost, shared, tenfold                              bool
}

func parseRow(name string) row {
	first, rest, _ := strings.Cut(name, ",")
	words := strings.FieldsFunc(cmp.Or(namedRows[first], first)+","+rest, func(c rune) bool { return c == ',' })
	require(first != "" && slices.Contains(operations, words[0]), "there is no row %q; see --help", first)
	operation, data, _ := strings.Cut(words[0], "-")
	r := row{name: strings.Join(words, ","), operation: operation, data: data, private: data == "private",
		keys: 1, block: 1, users: 1, bytes: 200, imported: 200, seconds: 65, listeners: 100}
	numbers := map[string]*int{"keys": &r.keys, "calls": &r.calls, "block": &r.block, "users": &r.users, "bytes": &r.bytes,
		"ledger": &r.ledger, "import": &r.imported, "seconds": &r.seconds, "listeners": &r.listeners}
	switches := map[string]*bool{"scattered": &r.scattered, "lost": &r.lost, "shared": &r.shared, "tenfold": &r.tenfold}
	for _, word := range words[1:] {
		property, text, _ := strings.Cut(word, "=")
		if number, err := strconv.Atoi(text); err == nil && number > 0 && numbers[property] != nil {
			*numbers[property] = number
		} else {
			require(switches[word] != nil, "%q is no property of a row; bench/costs/README.md lists them", word)
			*switches[word] = true
		}
	}
	r.complete()
	return r
}

// complete chooses the sizes that the row's name leaves open.
func (r *row) complete() {
	calls := min(keysOfARow/r.keys, maxBlocks*r.block)
	limit := maxCalls
	switch r.operation {
	case "replay":
		calls, limit = keysOfARow/r.keys, keysOfARow
	case "read", "connect":
		calls = keysOfARow / r.keys
	case "list":
		calls = listedKeysOfARow / r.keys
	}
	r.calls = cmp.Or(r.calls, max(1, min(calls, limit)))
	needed := map[string]int{"read": r.keys, "connect": r.keys, "list": r.keys,
		"delete": r.calls * r.keys, "purge": r.calls * r.keys}[r.operation]
	r.ledger = cmp.Or(r.ledger, max(needed, keysOfARow))
	require(r.ledger >= needed, "%s needs at least ledger=%d", r.name, needed)
	if r.tenfold {
		r.ledger, r.imported = 10*r.ledger, 10*r.imported
	}
}

func divideUp(a, b int) int { return (a + b - 1) / b }

func (r row) blocks() int { return divideUp(r.calls, r.block) }

// isTimed tells whether the row lasts for its seconds, rather than until its calls have ended.
func (r row) isTimed() bool { return r.operation == "idle" || r.operation == "expire" }

// sample returns each operation once. Choices are dealt like cards, so every sample has all of them.
func sample(seed uint64) []string {
	random := rand.New(rand.NewPCG(seed, 0))
	drawn := slices.Clone(operations)
	for _, choices := range shapes {
		for i, card := range random.Perm(len(drawn)) {
			drawn[i] += "," + choices[card%len(choices)]
		}
	}
	return drawn
}
