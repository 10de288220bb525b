// Random alternative names and name constraints, from so few parts that they often meet.
package main

import "strings"

func (d dice) domain() string {
	if d.oneIn(12) {
		return pick(d, "", ".", "a.", "a..b", "a b", "*", "ä.b", "10.0.0.1", "10.0.0.256", "010.0.0.1", "::1", "a@b", "a\x7f", "-")
	}
	return pick(d, "", "", "", "*.", "*x.", "a.", "A.", "x.a.", "xa.", "x") + pick(d, "b", "b", "B", "a.b", "c.b", "c")
}

func (d dice) mailbox() string {
	if d.oneIn(4) {
		return d.jumble(5, `"`, `"`, `\`, "u", "u", ".", " ", "\t", "\n", "\x00", "@", "+", "(", "\x7f") + pick(d, "@", "@", "@", "") + d.domain()
	}
	return pick(d, "u", "u", "U", `"u"`, `\u`, "u.v") + "@" + d.domain()
}

func (d dice) jumble(most int, parts ...string) string {
	var joined strings.Builder
	for range d.IntN(most + 1) {
		joined.WriteString(pick(d, parts...))
	}
	return joined.String()
}

func (d dice) ipv6() string {
	groups := func(most int) string { return d.jumble(most, "1:", "1:", "fF0a:", "1:", "1:", "12345:") }
	return pick(d, "::1", "::", groups(2)+":"+groups(7)+pick(d, "1", "1.2.3.4", "1.2.3.04", ""), "1:2:3:4:5:6:"+groups(2)+pick(d, "1", "1.2.3.4", ":"),
		d.jumble(6, ":", "::", "1", "g", ".", "1.2.3.4"))
}

func (d dice) uri() string {
	switch d.IntN(6) {
	case 0:
		return d.jumble(7, "a", "http", ":", "/", "//", "://", "?", "#", "@", "%", "%41", "%25", "%c3", "[", "]", "1", ".", " ", "\x01", "*", "<", "|")
	case 1:
		return "s://[" + d.ipv6() + pick(d, "", "", "", "%25", "%25e", "%25%41", "%25%20", "%25%2f", "%e", "%25a..b", "%25]", "%25%5b") + pick(d, "]", "]", "]:1", "]x", "]:x", "")
	case 2:
		return pick(d, "http://", "HTTPS://", "s://", "//", "///", "s:///", "s:") + pick(d, "", "", "u@", "u:p@q@", "%@", "u|@") + d.domain() +
			d.jumble(2, ":", ":1", ":x", "]", "%25", "%41", "/%", "/p", "?%", "#%", "#\x01", "/ ")
	}
	return "https://" + d.domain() + pick(d, "", ":443", "/p")
}

func (d dice) address(size int) string {
	last := string([]byte{10, pick[byte](d, 0, 0, 1), pick[byte](d, 0, 0, 128), pick[byte](d, 0, 1, 255)})
	if size == 4 {
		return last
	}
	zeros := strings.Repeat("\x00", 10)
	if d.oneIn(8) {
		return zeros + "\xff\xff" + last // It is IPv4-mapped.
	}
	return pick(d, zeros+"\xff\xfe", zeros+"\x00\x00", "\xfd\x00"+zeros) + last
}

// The kinds are the tags of mailboxes, domains, URIs, addresses and directory names.
func (d dice) nameKind() byte {
	return pick[byte](d, 0x81, 0x81, 0x82, 0x82, 0x86, 0x86, 0x87, 0x87, 0xa4)
}

func (d dice) alternativeName(kind byte) *node {
	switch kind {
	case 0x81:
		return text(kind, d.mailbox())
	case 0x82:
		return text(kind, d.domain())
	case 0x86:
		return text(kind, d.uri())
	case 0x87:
		return text(kind, d.address(pick(d, 4, 4, 16)))
	}
	return group(kind, sequence())
}

func (d dice) subtree(kind byte) *node {
	base := text(kind, pick(d, "", "", "", ".")+d.domain())
	switch {
	case kind == 0x81 && d.oneIn(2):
		base = text(kind, d.mailbox())
	case kind == 0x86 && d.oneIn(10):
		base = text(kind, d.ipv6())
	case kind == 0x87:
		size := pick(d, 4, 4, 16)
		mask := make([]byte, size)
		for bit := range max(0, 8*size-pick(d, 0, 7, 8, 15, 16, 24, 32, 33, 48, 128)) {
			mask[bit/8] |= 0x80 >> (bit % 8)
		}
		base = text(kind, d.address(size)+string(mask))
	case kind == 0xa4:
		base = group(kind, sequence())
	}
	return sequence(base, d.maybe(10, integer(1).tagged(0x80)))
}
