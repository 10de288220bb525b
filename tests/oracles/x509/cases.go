// The cases: a leaf, authorities and perhaps a revocation list. Each theme varies one group of rules.
package main

import (
	"crypto"
	"fmt"
	"math/rand/v2"
	"slices"
)

type made struct {
	role string
	der  []byte
}

// The first certificate is the leaf, and the second one has signed the list.
type testCase struct {
	theme        string
	certificates []made
	list         []byte
}

type draft struct {
	role, name, key       string
	issuerName, issuerKey string
	scheme                scheme
	extensions            []*node
	keyInfo               *node
	mutations             int                // of any part
	change                func(signed *node) // is applied to what is signed
}

func extension(id string, critical bool, value *node) *node {
	if critical {
		return sequence(oid(id), yes(), group(4, value))
	}
	return sequence(oid(id), group(4, value))
}

func (c *draft) add(id string, critical bool, value *node) {
	c.extensions = append(c.extensions, extension(id, critical, value))
}

func distinguishedName(name string) *node {
	return sequence(group(0x31, sequence(oid("2.5.4.11"), text(0x13, "unit"))), group(0x31, sequence(oid("2.5.4.3"), text(0x0c, name))))
}

// chain returns plain drafts from the leaf to the root. The blank keeps a common name from looking like a host's.
func chain(intermediates int) []*draft {
	var drafts []*draft
	for i := range intermediates + 2 {
		above := min(i+1, intermediates+1)
		drafts = append(drafts, &draft{role: "intermediate", name: fmt.Sprint("level  ", i), key: fmt.Sprint("P-256 ", i),
			issuerName: fmt.Sprint("level  ", above), issuerKey: fmt.Sprint("P-256 ", above), scheme: scheme{hash: crypto.SHA256}})
		if i > 0 {
			drafts[i].add("2.5.29.19", true, sequence(yes()))
		}
	}
	drafts[0].role, drafts[intermediates+1].role = "leaf", "root"
	return drafts
}

// finish signs `signed`, in which `algorithm` stands. Most mutations come before the signature, and so keep it good.
func (d dice) finish(signed, algorithm *node, by *key, s scheme, mutations int) []byte {
	later := 0
	for range mutations {
		if d.oneIn(8) {
			later++
		} else {
			d.mutate(signed)
		}
	}
	outer := sequence(algorithm.clone(), d.sign(by, s, signed.encode()))
	for range later {
		d.mutate(outer)
	}
	outer.children = slices.Insert(outer.children, 0, signed)
	return outer.encode()
}

func (d dice) issue(c *draft) []byte {
	if c.keyInfo == nil {
		c.keyInfo = keyNamed(c.key).info(0)
	}
	algorithm := d.algorithm(keyNamed(c.issuerKey), c.scheme)
	signed := sequence(group(0xa0, integer(2)), integer(pick(d, 0, 1, 128, 70000)), algorithm, distinguishedName(c.issuerName),
		sequence(text(0x17, "240601120000Z"), text(0x18, "20600101000000Z")), distinguishedName(c.name), c.keyInfo, group(0xa3, sequence(c.extensions...)))
	if c.change != nil {
		c.change(signed)
	}
	return d.finish(signed, algorithm, keyNamed(c.issuerKey), c.scheme, c.mutations)
}

func (d dice) policy() *node {
	return oid(pick(d, "1.2.1", "1.2.1", "1.2.2", "2.25.329800735698586629295641978511506172918", "2.5.29.32.0"))
}

func (d dice) addPolicies(c *draft) {
	limit := func(tag byte) *node { return integer(pick(d, 0, 0, 0, 1, 1, 2, 3, -1)).tagged(tag) }
	if !d.oneIn(8) {
		first, second := sequence(d.policy()), sequence(d.policy(), d.maybe(3, sequence()))
		if d.oneIn(2) || string(first.children[0].bytes) == string(second.children[0].bytes) {
			second = nil
		}
		c.add("2.5.29.32", d.oneIn(3), sequence(first, second))
	}
	if d.oneIn(3) {
		c.add("2.5.29.33", d.oneIn(2), sequence(d.several(2, func() *node { return sequence(d.policy(), d.policy()) })...))
	}
	if d.oneIn(2) {
		c.add("2.5.29.36", d.oneIn(2), sequence(d.maybe(2, limit(0x80)), d.maybe(3, limit(0x81))))
	}
	if d.oneIn(3) {
		c.add("2.5.29.54", d.oneIn(2), limit(2))
	}
}

// addOthers adds the extensions that have no theme of their own.
func (d dice) addOthers(c *draft) {
	location := func() *node { return text(0x86, "http://b") }
	usage := func() *node {
		return oid(pick(d, "1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2", "2.5.29.37.0", "1.2.3"))
	}
	for _, e := range []*node{
		extension("2.5.29.14", d.oneIn(30), text(4, keyID(c.key))),
		extension("2.5.29.35", d.oneIn(30), sequence(text(0x80, keyID(c.issuerKey)))),
		extension("2.5.29.15", d.oneIn(2), text(3, pick(d, "\x01\x06", "\x02\x04", "\x02\x84", "\x07\x80", "\x00", "\x07\x00\x80", "\x06\x00\x40"))),
		extension("2.5.29.37", d.oneIn(2), sequence(d.several(3, usage)...)),
		extension("2.5.29.31", d.oneIn(2), sequence(sequence(group(0xa0, group(0xa0, location(), location()))))),
		extension("1.3.6.1.5.5.7.1.1", d.oneIn(30), sequence(sequence(oid("1.3.6.1.5.5.7.48.1"), location()))),
		extension("2.5.29.17", d.oneIn(2), sequence(text(0x82, "a.b"), location(), text(0x81, "u@b"), text(0x87, d.address(4)))),
		extension("2.5.29.30", d.oneIn(2), sequence(group(0xa0, sequence(text(0x82, "b"))), group(0xa1, d.subtree(0x87)))),
		extension(pick(d, "2.5.29.18", "2.16.840.1.113730.1.1", "2.999.3"), d.oneIn(6), null()),
	} {
		if d.oneIn(3) {
			c.extensions = append(c.extensions, e)
		}
	}
}

func (d dice) encodings() []*draft {
	drafts := chain(d.IntN(2))
	c := pick(d, drafts[0], drafts[1], drafts[0], drafts[len(drafts)-1])
	d.addOthers(c)
	if d.oneIn(3) {
		d.addPolicies(c)
	}
	c.mutations = pick(d, 1, 1, 1, 2)
	c.change = func(signed *node) {
		if d.oneIn(6) {
			signed.children[4].children[d.IntN(2)], c.mutations = d.time(), 0
		} else if d.oneIn(8) {
			signed.children[5].children[d.IntN(2)].children[0].children[1], c.mutations = text(pick[byte](d, 0x0c, 0x12, 0x13, 0x14, 0x16, 0x1e), d.content()), 0
		} else if d.oneIn(6) {
			signed.children[pick(d, 3, 5, 5)].children[d.IntN(2)].children[0].children[1], c.mutations = d.element(), 0
		} else if d.oneIn(4) {
			signed.children[0] = group(0xa0, integer(d.IntN(3)))
			signed.children = slices.Insert(signed.children, 7, d.several(2, func() *node { return text(pick[byte](d, 0x81, 0x82, 0x83, 5), d.content()) })...)
			signed.children = signed.children[d.IntN(2) : len(signed.children)-d.IntN(2)]
			c.mutations--
		}
	}
	return drafts
}

func (d dice) names() []*draft {
	drafts, usual := chain(d.IntN(2)), d.nameKind()
	kind := func() byte { return pick(d, usual, usual, usual, usual, usual, d.nameKind()) }
	subtrees := func(tag byte) *node {
		return group(tag, append(d.several(3, func() *node { return d.subtree(kind()) }), d.subtree(usual))...)
	}
	for i, c := range drafts {
		if i == 0 || d.oneIn(6) {
			c.add("2.5.29.17", d.oneIn(4), sequence(d.alternativeName(usual), d.maybe(5, d.alternativeName(kind()))))
		}
		if i == 1 || d.oneIn(6) {
			permitted := d.maybe(2, subtrees(0xa0))
			if permitted == nil || d.oneIn(4) {
				c.add("2.5.29.30", d.oneIn(4), sequence(permitted, subtrees(0xa1)))
			} else {
				c.add("2.5.29.30", d.oneIn(4), sequence(permitted))
			}
		}
	}
	return drafts
}

func (d dice) policies() []*draft {
	drafts := chain(d.IntN(5))
	for i, c := range drafts {
		d.addPolicies(c)
		if i > 1 && d.oneIn(5) { // The certificate below becomes self-issued.
			c.name, drafts[i-1].issuerName = drafts[i-1].name, drafts[i-1].name
		}
	}
	return drafts
}

// paths lets a few authorities certify each other, sometimes with more paths than are tried.
func (d dice) paths() []*draft {
	drafts := chain(0)[:1]
	names, keys := 1+d.IntN(3), 1+d.IntN(2)
	authority := func() (string, string) {
		return fmt.Sprint("level  ", 1+d.IntN(names)), fmt.Sprint("P-256 ", 1+d.IntN(keys))
	}
	for i := range pick(d, 2, 3, 4, 6, 12) {
		c := &draft{role: pick(d, "root", "intermediate", "intermediate"), scheme: scheme{hash: crypto.SHA256}}
		c.name, c.key = authority()
		c.issuerName, c.issuerKey = authority()
		if i == 0 {
			c.role = "root"
		}
		c.add("2.5.29.19", true, sequence(pick(d, yes(), yes(), yes(), yes(), yes(), nil), d.maybe(4, integer(d.IntN(3)))))
		if d.oneIn(2) {
			c.add("2.5.29.17", false, sequence(text(0x82, pick(d, "a", "b", "c"))))
		}
		drafts = append(drafts, c)
	}
	for _, c := range drafts {
		if d.oneIn(2) {
			c.add("2.5.29.14", false, text(4, keyID(c.key)))
		}
		if d.oneIn(2) {
			c.add("2.5.29.35", false, sequence(text(0x80, keyID(c.issuerKey))))
		}
	}
	return drafts
}

func (d dice) keyName() string {
	return pick(d, "P-224 a", "P-256 a", "P-384 a", "P-521 a", "Ed25519 a", "RSA 1024 65537", "RSA 1025 3", "RSA 1041 65537", "RSA 1041 65537",
		pick(d, "ML-DSA-44 a", "ML-DSA-65 a", "ML-DSA-87 a"),
		pick(d, "RSA 1023 65537", "RSA 1024 1", "RSA 1024 2147483647", "RSA 1024 2147483659"))
}

func (d dice) scheme() scheme {
	hash := pick(d, crypto.SHA256, crypto.SHA256, crypto.SHA384, crypto.SHA512, crypto.SHA1, pick(d, crypto.SHA224, crypto.MD5))
	return scheme{hash, pick(d, 0, 0, 0, hash.Size(), hash.Size(), 20)}
}

func (d dice) signatures() []*draft {
	drafts := chain(0)
	leaf, root := drafts[0], drafts[1]
	root.key, leaf.scheme = d.keyName(), d.scheme()
	leaf.issuerKey = root.key
	root.keyInfo = keyNamed(root.key).info(pick[uint](d, 0, 0, 0, 1, 5))
	leaf.keyInfo = pick(d, keyNamed(d.keyName()).info(pick[uint](d, 0, 0, 2)), d.foreignKeyInfo())
	switch d.IntN(8) {
	case 0:
		d.mutate(pick(d, leaf, root).keyInfo)
	case 1, 2, 3:
		leaf.change = func(signed *node) { d.mutate(signed.children[2]) }
	case 4:
		leaf.mutations = 1
	}
	return drafts
}

func (d dice) list(by string) []byte {
	s := scheme{hash: crypto.SHA256}
	if d.oneIn(3) {
		s = d.scheme()
	}
	now := func() *node {
		return pick(d, text(0x17, "250101000000Z"), text(0x17, "250101000000Z"), text(0x18, "20250101000000.5Z"))
	}
	entry := func() *node {
		return sequence(integer(pick(d, 0, 1, 128, -128, 70000)), now(), d.maybe(2, sequence(extension("2.5.29.21", d.oneIn(2), text(0x0a, "\x01")))))
	}
	authority := func() *node {
		issuer := pick(d, nil, nil, group(0xa1, group(0xa4, sequence())), text(0x81, "x"))
		return extension("2.5.29.35", d.oneIn(4), sequence(text(0x80, keyID(pick(d, by, "other"))), issuer, d.maybe(3, integer(1).tagged(pick[byte](d, 0x82, 0x82, 0xa2)))))
	}
	issuer, algorithm := distinguishedName("level  1"), d.algorithm(keyNamed(by), s)
	if d.oneIn(5) {
		issuer.children[0].children[0].children[1] = d.element()
	}
	signed := sequence(d.maybe(2, integer(1)), algorithm, issuer, now(), d.maybe(2, now()), pick(d, nil, sequence(d.several(4, entry)...), sequence(entry(), entry())),
		group(0xa0, sequence(d.maybe(2, extension("2.5.29.20", false, integer(1))), authority(), d.maybe(5, authority()))))
	return d.finish(signed, algorithm, keyNamed(by), s, pick(d, 0, 1, 1, 1, 2))
}

func makeCase(seed uint64) (c testCase) {
	d := dice{rand.New(rand.NewPCG(seed, 0))}
	c.theme = pick(d, "encodings", "encodings", "encodings", "names", "names", "names", "policies", "paths", "signatures", "lists", "lists")
	var drafts []*draft
	if c.theme == "lists" {
		drafts = chain(0)
		drafts[1].key = pick(d, drafts[1].key, drafts[1].key, d.keyName())
		drafts[0].issuerKey, c.list = drafts[1].key, d.list(drafts[1].key)
	} else {
		drafts = map[string]func() []*draft{"encodings": d.encodings, "names": d.names, "policies": d.policies, "paths": d.paths, "signatures": d.signatures}[c.theme]()
	}
	for _, one := range drafts {
		c.certificates = append(c.certificates, made{one.role, d.issue(one)})
	}
	return c
}
