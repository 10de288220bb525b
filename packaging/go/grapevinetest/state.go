package grapevinetest

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

// A StateOption chooses the state that is loaded or read. The default is the public one, in a channel that has the chaincode.
type StateOption struct{ flag string }

// InChannel chooses a channel.
func InChannel(name string) StateOption { return StateOption{"--channel=" + name} }

// InCollection chooses a private data collection.
func InCollection(name string) StateOption { return StateOption{"--collection=" + name} }

// CompositeKey returns the key that a chaincode's CreateCompositeKey makes.
func CompositeKey(objectType string, attributes ...string) string {
	return strings.Join(slices.Concat([]string{"", objectType}, attributes, []string{""}), "\x00")
}

// LoadState commits these values without calling the chaincode. A string or []byte is stored as it is, nil deletes its
// key, and other values are stored as json.Marshal writes them. Other keys stay.
func (n *Network) LoadState(chaincode string, values map[string]any, options ...StateOption) {
	n.t.Helper()
	entries := []map[string]any{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if !utf8.ValidString(key) {
			n.t.Fatalf("the key %q is not UTF-8", key)
		}
		entry := map[string]any{"key": key}
		switch value := values[key].(type) {
		case nil:
			entry["value"] = nil
		case string:
			entry["valueBase64"] = []byte(value)
		case []byte:
			entry["valueBase64"] = value
		default:
			encoded, err := json.Marshal(value)
			if err != nil {
				n.t.Fatalf("the value of %q: %v", key, err)
			}
			entry["valueBase64"] = encoded
		}
		entries = append(entries, entry)
	}
	list, err := json.Marshal(map[string]any{"keys": entries})
	n.must(err)
	n.state("load", options, bytes.NewReader(list), chaincode, "-")
}

// LoadStateFile commits the values of a file, as `grapevine state load` does.
func (n *Network) LoadStateFile(chaincode, path string, options ...StateOption) {
	n.t.Helper()
	n.state("load", options, nil, chaincode, path)
}

// ReadState returns all keys of the chaincode or of one collection, with their values.
func (n *Network) ReadState(chaincode string, options ...StateOption) map[string][]byte {
	n.t.Helper()
	var list struct {
		Keys []struct {
			Key, Value  string
			ValueBase64 []byte
		}
	}
	n.must(json.Unmarshal(n.state("list", options, nil, chaincode), &list))
	values := map[string][]byte{}
	for _, entry := range list.Keys {
		values[entry.Key] = append(entry.ValueBase64, entry.Value...) // An entry has only one of the two.
	}
	return values
}

func (n *Network) state(command string, options []StateOption, input io.Reader, operands ...string) []byte {
	n.t.Helper()
	args := []string{"state", command, "--json"}
	for _, option := range options {
		args = append(args, option.flag)
	}
	output, err := n.process.run(input, slices.Concat(args, []string{"--"}, operands)...)
	n.must(err)
	return []byte(output)
}
