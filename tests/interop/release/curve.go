// Computes in the group G1 of docs/protocol/idemix.md#the-curve. It is slow and leaks its scalars, which are test keys.
package main

import (
	"crypto/rand"
	"math/big"
	"slices"
)

const scalarBytes = 32

var (
	fieldPrime, _ = new(big.Int).SetString("fffffffffffcf0cd46e5f25eee71a49f0cdc65fb12980a82d3292ddbaed33013", 16)
	groupOrder, _ = new(big.Int).SetString("fffffffffffcf0cd46e5f25eee71a49e0cdc65fb1299921af62d536cd10b500d", 16)
)

func number(bigEndian []byte) *big.Int { return new(big.Int).SetBytes(bigEndian) }

func fixedBytes(n *big.Int) []byte { return n.FillBytes(make([]byte, scalarBytes)) }

func randomScalar() *big.Int { return must(rand.Int(rand.Reader, groupOrder)) }

func hashToScalar(parts ...[]byte) *big.Int {
	return new(big.Int).Mod(number(digest(parts...)), groupOrder)
}

// The zero value is the point at infinity.
type point struct{ x, y *big.Int }

func decodePoint(uncompressed []byte) point {
	return point{number(uncompressed[1 : 1+scalarBytes]), number(uncompressed[1+scalarBytes:])}
}

func (p point) bytes() []byte { return slices.Concat([]byte{4}, fixedBytes(p.x), fixedBytes(p.y)) }

func difference(a, b *big.Int) *big.Int {
	return new(big.Int).Mod(new(big.Int).Sub(a, b), fieldPrime)
}

func product(a, b *big.Int) *big.Int { return new(big.Int).Mod(new(big.Int).Mul(a, b), fieldPrime) }

func (p point) plus(q point) point {
	if p.x == nil {
		return q
	}
	if q.x == nil {
		return p
	}
	rise, run := difference(q.y, p.y), difference(q.x, p.x)
	if run.Sign() == 0 {
		if rise.Sign() != 0 {
			return point{}
		}
		rise, run = product(big.NewInt(3), product(p.x, p.x)), product(big.NewInt(2), p.y)
	}
	slope := product(rise, new(big.Int).ModInverse(run, fieldPrime))
	x := difference(difference(product(slope, slope), p.x), q.x)
	return point{x, difference(product(slope, difference(p.x, x)), p.y)}
}

func (p point) times(scalar *big.Int) (result point) {
	for bit := scalar.BitLen() - 1; bit >= 0; bit-- {
		if result = result.plus(result); scalar.Bit(bit) == 1 {
			result = result.plus(p)
		}
	}
	return result
}
