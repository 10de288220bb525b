// Keys that are the same in every run, and signatures with usual and unusual algorithms.
package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	_ "crypto/md5"
	"crypto/mldsa"
	_ "crypto/sha1"
	"crypto/sha256"
	"crypto/sha3"
	"encoding/asn1"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

type key struct {
	id      string // the identifier of the curve of ec, or of the parameters of ml
	ml      *mldsa.PrivateKey
	ec      *ecdsa.PrivateKey
	ed      ed25519.PrivateKey
	n, e, d *big.Int
}

var keys = map[string]*key{}

func derive(name string, size int) []byte { return sha3.SumSHAKE128([]byte(name), size) }

// primeFor returns a prime of so many bits that suits the exponent.
func primeFor(name string, bits int, e *big.Int) *big.Int {
	p := new(big.Int).SetBytes(derive(name, bits/8+1))
	p.Rsh(p, uint(8-bits%8)).SetBit(p, bits-1, 1).SetBit(p, bits-2, 1).SetBit(p, 0, 1)
	for !p.ProbablyPrime(0) || new(big.Int).ModInverse(e, new(big.Int).SetBit(p, 0, 0)) == nil {
		p.Add(p, big.NewInt(2))
	}
	return p
}

// keyNamed takes "P-256 TEXT" and the like, "Ed25519 TEXT", "ML-DSA-44 TEXT" and the like, or "RSA BITS EXPONENT".
func keyNamed(name string) *key {
	if keys[name] != nil {
		return keys[name]
	}
	k := &key{}
	keys[name] = k
	switch kind := strings.Fields(name)[0]; kind {
	case "Ed25519":
		k.ed = ed25519.NewKeyFromSeed(derive(name, 32))
	case "ML-DSA-44", "ML-DSA-65", "ML-DSA-87":
		parameters := map[string]mldsa.Parameters{"ML-DSA-44": mldsa.MLDSA44(), "ML-DSA-65": mldsa.MLDSA65(), "ML-DSA-87": mldsa.MLDSA87()}[kind]
		k.id = "2.16.840.1.101.3.4.3." + map[string]string{"ML-DSA-44": "17", "ML-DSA-65": "18", "ML-DSA-87": "19"}[kind]
		k.ml = must(mldsa.NewPrivateKey(parameters, derive(name, 32)))
	case "RSA":
		var bits, e int
		must(fmt.Sscanf(name, "RSA %d %d", &bits, &e))
		k.e = big.NewInt(int64(e))
		p, q := primeFor(name+"p", 512, k.e), primeFor(name+"q", bits-512, k.e)
		k.n = new(big.Int).Mul(p, q)
		k.d = new(big.Int).ModInverse(k.e, new(big.Int).Mul(p.SetBit(p, 0, 0), q.SetBit(q, 0, 0)))
	default:
		curve := map[string]elliptic.Curve{"P-224": elliptic.P224(), "P-256": elliptic.P256(), "P-384": elliptic.P384(), "P-521": elliptic.P521()}[kind]
		k.id = map[string]string{"P-224": "1.3.132.0.33", "P-256": "1.2.840.10045.3.1.7", "P-384": "1.3.132.0.34", "P-521": "1.3.132.0.35"}[kind]
		secret := derive(name, (curve.Params().BitSize+7)/8)
		secret[0] = 0
		k.ec = must(ecdsa.ParseRawPrivateKey(curve, secret))
	}
	return k
}

func (k *key) info(unusedBits uint) *node {
	switch {
	case k.ec != nil:
		return sequence(sequence(oid("1.2.840.10045.2.1"), oid(k.id)), bitString(must(k.ec.PublicKey.Bytes()), unusedBits))
	case k.ed != nil:
		return sequence(sequence(oid("1.3.101.112")), bitString(k.ed.Public().(ed25519.PublicKey), unusedBits))
	case k.ml != nil:
		return sequence(sequence(oid(k.id)), bitString(k.ml.PublicKey().Bytes(), unusedBits))
	}
	numbers := text(3, "\x00")
	numbers.children = []*node{sequence(bigInteger(k.n), bigInteger(k.e))}
	return sequence(sequence(oid("1.2.840.113549.1.1.1"), null()), numbers)
}

// foreignKeyInfo returns a key with which Fabric cannot verify anything.
func (d dice) foreignKeyInfo() *node {
	return pick(d,
		sequence(sequence(oid("1.2.840.10040.4.1"), sequence(integer(23), integer(11), integer(4))), bitString(integer(d.IntN(9)).encode(), 0)),
		sequence(sequence(oid(pick(d, "1.3.101.110", "1.3.101.113", "1.2.840.113549.1.1.10", "2.16.840.1.101.3.4.3.17", "1.2.3"))), bitString(derive("key", pick(d, 0, 32, 57, 1312)), 0)),
		sequence(sequence(oid("1.2.840.10045.2.1"), oid("1.3.132.0.10")), bitString(append([]byte{4}, derive("key", 64)...), 0)))
}

// scheme is a way to sign.
type scheme struct {
	hash crypto.Hash
	salt int // RSA-PSS is used if it is not zero
}

var hashIDs = map[crypto.Hash]struct{ plain, ecdsa, rsa string }{
	crypto.MD5:    {"1.2.840.113549.2.5", "1.2.840.10045.4.2", "1.2.840.113549.1.1.4"},
	crypto.SHA1:   {"1.3.14.3.2.26", "1.2.840.10045.4.1", "1.2.840.113549.1.1.5"},
	crypto.SHA224: {"2.16.840.1.101.3.4.2.4", "1.2.840.10045.4.3.1", "1.2.840.113549.1.1.14"},
	crypto.SHA256: {"2.16.840.1.101.3.4.2.1", "1.2.840.10045.4.3.2", "1.2.840.113549.1.1.11"},
	crypto.SHA384: {"2.16.840.1.101.3.4.2.2", "1.2.840.10045.4.3.3", "1.2.840.113549.1.1.12"},
	crypto.SHA512: {"2.16.840.1.101.3.4.2.3", "1.2.840.10045.4.3.4", "1.2.840.113549.1.1.13"},
}

func (d dice) algorithm(k *key, s scheme) *node {
	ids := hashIDs[s.hash]
	switch {
	case k.ec != nil:
		return sequence(oid(ids.ecdsa))
	case k.ed != nil:
		return sequence(oid("1.3.101.112"))
	case k.ml != nil:
		return sequence(oid(pick(d, k.id, k.id, k.id, k.id, "2.16.840.1.101.3.4.3.18")))
	case s.salt == 0 && s.hash == crypto.SHA1 && d.oneIn(2):
		return sequence(oid("1.3.14.3.2.29"))
	case s.salt == 0:
		return sequence(oid(ids.rsa), null())
	}
	hash := func() *node { return sequence(oid(ids.plain), d.maybe(2, null())) }
	return sequence(oid("1.2.840.113549.1.1.10"), sequence(group(0xa0, hash()), group(0xa1, sequence(oid("1.2.840.113549.1.1.8"), hash())),
		group(0xa2, integer(pick(d, s.salt, s.hash.Size()))), d.maybe(4, group(0xa3, integer(pick(d, 1, 1, 2))))))
}

func (s scheme) digest(parts ...[]byte) []byte {
	h := s.hash.New()
	h.Write(slices.Concat(parts...))
	return h.Sum(nil)
}

// pad encodes a digest for RSA (RFC 8017, section 9). Go's own functions would refuse some of the keys.
func (s scheme) pad(digest []byte, modulusBits int) *big.Int {
	if s.salt == 0 {
		info := sequence(sequence(oid(hashIDs[s.hash].plain), null()), text(4, string(digest))).encode()
		return new(big.Int).SetBytes(slices.Concat([]byte{1}, slices.Repeat([]byte{0xff}, (modulusBits+7)/8-len(info)-3), []byte{0}, info))
	}
	size := (modulusBits+6)/8 - len(digest) - 1
	salt := derive("salt", min(s.salt, size-1))
	seed := s.digest(make([]byte, 8), digest, salt)
	block := slices.Concat(make([]byte, size-len(salt)-1), []byte{1}, salt)
	for i := range block {
		block[i] ^= s.digest(seed, []byte{0, 0, 0, byte(i / len(seed))})[i%len(seed)]
	}
	padded := new(big.Int).SetBytes(slices.Concat(block, seed, []byte{0xbc}))
	return padded.Mod(padded, new(big.Int).Lsh(big.NewInt(1), uint(modulusBits-1)))
}

// sign returns a BIT STRING. Half of the ECDSA signatures have the high S.
func (d dice) sign(k *key, s scheme, message []byte) *node {
	var signature []byte
	switch {
	case k.ed != nil:
		signature = ed25519.Sign(k.ed, message)
	case k.ml != nil:
		signature = must(k.ml.SignDeterministic(message, &mldsa.Options{Context: pick(d, "", "", "", "", "other")}))
	case k.ec != nil:
		signature = must(k.ec.Sign(nil, s.digest(message), s.hash))
		if !d.oneIn(20) {
			var numbers signatureNumbers
			must(asn1.Unmarshal(signature, &numbers))
			bits := text(3, "\x00")
			bits.children = []*node{sequence(bigInteger(numbers.R), bigInteger(numbers.S))}
			return bits
		}
	default:
		signature = new(big.Int).Exp(s.pad(s.digest(message), k.n.BitLen()), k.d, k.n).FillBytes(make([]byte, (k.n.BitLen()+7)/8))
	}
	return bitString(signature, pick[uint](d, 0, 0, 0, 1, 2))
}

func keyID(name string) string {
	digest := sha256.Sum256([]byte(name))
	return string(digest[:4])
}
