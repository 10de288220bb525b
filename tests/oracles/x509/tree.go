// Trees of ASN.1 elements, which no library corrects, and random changes of them.
package main

import (
	"crypto/x509"
	"encoding/asn1"
	"math/big"
	"math/rand/v2"
	"slices"
)

// The content of a node is its bytes, followed by its children. So a string can hold a structure.
type node struct {
	tag      []byte
	bytes    []byte
	children []*node
	padded   bool // the length is not in its shortest form
	skew     int  // is added to the length
}

func text(tag byte, content string) *node { return &node{tag: []byte{tag}, bytes: []byte(content)} }

// group leaves out the children that are nil.
func group(tag byte, children ...*node) *node {
	return &node{tag: []byte{tag}, children: slices.DeleteFunc(slices.Clone(children), func(n *node) bool { return n == nil })}
}
func sequence(children ...*node) *node { return group(0x30, children...) }
func null() *node                      { return text(5, "") }
func yes() *node                       { return text(1, "\xff") }
func oid(dotted string) *node {
	return text(6, string(must(must(x509.ParseOID(dotted)).MarshalBinary())))
}
func bigInteger(number *big.Int) *node {
	var value asn1.RawValue
	must(asn1.Unmarshal(must(asn1.Marshal(number)), &value))
	return text(2, string(value.Bytes))
}
func integer(number int) *node { return bigInteger(big.NewInt(int64(number))) }
func (n *node) tagged(tag byte) *node {
	n.tag = []byte{tag}
	return n
}

// bitString stores the bits with so many unused ones at their end, if they begin with as many zeros.
func bitString(content []byte, unused uint) *node {
	shifted := new(big.Int).Lsh(new(big.Int).SetBytes(content), unused)
	if shifted.BitLen() > 8*len(content) {
		return text(3, "\x00"+string(content))
	}
	return text(3, string(append([]byte{byte(unused)}, shifted.FillBytes(make([]byte, len(content)))...)))
}

func (n *node) encode() []byte {
	content := slices.Clone(n.bytes)
	for _, child := range n.children {
		content = append(content, child.encode()...)
	}
	size := max(0, len(content)+n.skew)
	length := big.NewInt(int64(size)).Bytes()
	if n.padded && (size == 0 || size > 127) {
		length = append([]byte{0}, length...)
	}
	if size < 128 && !n.padded {
		return slices.Concat(n.tag, []byte{byte(size)}, content)
	}
	return slices.Concat(n.tag, []byte{0x80 | byte(len(length))}, length, content)
}

func (n *node) clone() *node {
	copied := *n
	copied.bytes, copied.children = slices.Clone(n.bytes), nil
	for _, child := range n.children {
		copied.children = append(copied.children, child.clone())
	}
	return &copied
}

func (n *node) all() []*node {
	nodes := []*node{n}
	for _, child := range n.children {
		nodes = append(nodes, child.all()...)
	}
	return nodes
}

type dice struct{ *rand.Rand }

func (d dice) oneIn(n int) bool          { return d.IntN(n) == 0 }
func pick[T any](d dice, choices ...T) T { return choices[d.IntN(len(choices))] }

// maybe returns the node once in n times, and otherwise nil.
func (d dice) maybe(n int, choice *node) *node {
	if d.oneIn(n) {
		return choice
	}
	return nil
}

func (d dice) several(most int, make func() *node) (nodes []*node) {
	for range d.IntN(most + 1) {
		nodes = append(nodes, make())
	}
	return nodes
}

func (d dice) tag() byte {
	return pick[byte](d, 0, 1, 2, 3, 4, 5, 6, 0x0a, 0x0c, 0x12, 0x13, 0x14, 0x16, 0x17, 0x18, 0x1a, 0x1b, 0x1c, 0x1e, 0x1f, 0x24,
		0x30, 0x31, 0x80, 0x81, 0x82, 0x83, 0x86, 0x87, 0xa0, 0xa1, 0xa2, 0xa3, 0xa4, byte(d.IntN(256)))
}

func (d dice) content() string {
	return pick(d, "", "\x00", "\x01", "\xff", "\x80", "\x00\x00", "\x00\x80", "\xff\x7f", "\xff\xff", "\x07\x80", "\x08\x00", "\x01\x01",
		"\x00a\x00\x00", "\x20\xac\x00\xe4", "\xd8\x00", "\xfd\xd0", "ä", "\xed\xa0\x80", "a@b", "a_b", "a*&", "1 2", "\x7f\xff\xff\xff\xff\xff\xff\xff",
		"\x00\x80\x00\x00\x00\x00\x00\x00\x00", "\x2a\x87\xff\xff\xff\x7f", "\x2a\x88\x80\x80\x80\x00", "\x2a\x80\x01", "\x88\x37\x03")
}

func (d dice) time() *node {
	tag, year := byte(0x17), pick(d, "24", "25", "49", "50", "68", "69", "00")
	if d.oneIn(2) {
		tag, year = 0x18, pick(d, "2024", "2025", "2100", "9999", "1600", "0001", "2400")
	}
	usually := func(usual string, others ...string) string {
		if d.oneIn(4) {
			return pick(d, others...)
		}
		return usual
	}
	return text(tag, year+usually("0601", "0229", "0230", "1301", "0100", "1231", "0431")+usually("1200", "2400", "2360", "2359")+
		usually("00", "", "59", "60", "00.5", "00.50", "00.", "00,5", "00.123456789", "00.1234567891")+
		usually("Z", "", "z", "+0000", "-0000", "+0130", "-0001", "+2400", "-2459", "+2500", "+0060", "+01"))
}

func (d dice) element() *node {
	return pick(d, null(), yes(), text(1, "\x00"), integer(d.IntN(5)-1), sequence(), oid("2.5.29.32.0"), d.time(), text(d.tag(), d.content()),
		text(d.tag(), d.content()), group(d.tag(), sequence()), group(d.tag(), integer(1)), &node{tag: []byte{0x9f, pick[byte](d, 0x1e, 0x1f, 0x80)}})
}

// mutate makes one random change somewhere in the tree.
func (d dice) mutate(root *node) {
	n := pick(d, root.all()...)
	if len(n.children) > 0 && !d.oneIn(3) {
		at := d.IntN(len(n.children))
		switch d.IntN(5) {
		case 0:
			n.children = slices.Delete(n.children, at, at+1)
		case 1:
			n.children = slices.Insert(n.children, at, n.children[at].clone())
		case 2:
			n.children = slices.Insert(n.children, at, d.element())
		default:
			n.children = append(n.children, d.element())
		}
		return
	}
	switch choice := d.IntN(12); {
	case choice < 2:
		n.tagged(d.tag())
	case choice == 2:
		*n = *d.element()
	case choice == 3:
		n.padded = d.oneIn(2)
		n.skew = d.IntN(5) - 2
	case choice == 4:
		n.bytes, n.children = []byte(d.content()), nil
	case choice == 5:
		n.bytes = slices.Insert(n.bytes, pick(d, 0, len(n.bytes), d.IntN(len(n.bytes)+1)), []byte(d.content())...)
	case len(n.bytes) == 0:
		n.children = nil
	case choice == 6:
		n.bytes = n.bytes[:d.IntN(len(n.bytes))]
	case choice < 9:
		n.bytes[d.IntN(len(n.bytes))] ^= 1 << d.IntN(8)
	case n.tag[0] == 0x17 || n.tag[0] == 0x18:
		*n = *d.time()
	default:
		n.bytes[d.IntN(len(n.bytes))] = pick(d, []byte(" \t\n\x00\x7f\x80.*@:/%[]\\\"#?_0A")...)
	}
}
