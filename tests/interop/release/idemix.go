// Has the inputs in which a member of an Idemix organisation endorses. The member is the one of steps.json in
// tests/data/idemix. Its proof is recorded, and its signatures are made here by docs/protocol/idemix.md#the-signature.
package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"math/big"
	"slices"

	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	"google.golang.org/protobuf/encoding/protowire"
)

type hexadecimal []byte

func (h *hexadecimal) UnmarshalText(text []byte) (err error) {
	*h, err = hex.DecodeString(string(text))
	return err
}

// A member can be changed until it signs.
type anonymousMember struct {
	identity           *msp.SerializedIdemixIdentity
	secret, blinding   *big.Int
	hSecret, hBlinding point
	issuerHash         []byte
	encodeResponse     func(*big.Int) []byte
}

func recordedMember() *anonymousMember {
	var steps struct {
		Identity   hexadecimal `json:"identity"`
		Secret     hexadecimal `json:"secret"`
		Blinding   hexadecimal `json:"blinding"`
		HSecret    hexadecimal `json:"h_sk"`
		HBlinding  hexadecimal `json:"h_rand"`
		IssuerHash hexadecimal `json:"issuer_hash"`
	}
	check(json.Unmarshal(readFile(*idemixFolder+"/steps.json"), &steps))
	return &anonymousMember{
		identity: decode[msp.SerializedIdemixIdentity](decode[msp.SerializedIdentity](steps.Identity).IdBytes),
		secret:   number(steps.Secret), blinding: number(steps.Blinding),
		hSecret: decodePoint(steps.HSecret), hBlinding: decodePoint(steps.HBlinding),
		issuerHash: steps.IssuerHash, encodeResponse: fixedBytes}
}

func recordedOrganisation() *msp.IdemixMSPConfig {
	return &msp.IdemixMSPConfig{Name: guestMSP, Ipk: readFile(*idemixFolder + "/member/msp/IssuerPublicKey"),
		RevocationPk: readFile(*idemixFolder + "/member/msp/RevocationPublicKey")}
}

func idemixDefinition(organisation *msp.IdemixMSPConfig) *msp.MSPConfig {
	return &msp.MSPConfig{Type: 1, Config: encode(organisation)}
}

func (m *anonymousMember) commit(secret, blinding *big.Int) point {
	return m.hSecret.times(secret).plus(m.hBlinding.times(blinding))
}

func (m *anonymousMember) sign(message []byte) (signature []byte) {
	forSecret, forBlinding, nonce := randomScalar(), randomScalar(), fixedBytes(randomScalar())
	t, pseudonym := m.commit(forSecret, forBlinding), m.commit(m.secret, m.blinding)
	c := hashToScalar(fixedBytes(hashToScalar([]byte("sign"), t.bytes(), pseudonym.bytes(), m.issuerHash, message)), nonce)
	response := func(random, hidden *big.Int) []byte {
		s := new(big.Int).Mul(c, hidden)
		return m.encodeResponse(s.Mod(s.Add(s, random), groupOrder))
	}
	for i, field := range [][]byte{fixedBytes(c), response(forSecret, m.secret), response(forBlinding, m.blinding), nonce} {
		signature = appendField(signature, protowire.Number(i+1), field)
	}
	return signature
}

func appendField(message []byte, field protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(message, field, protowire.BytesType), value)
}

// Changes a field of the proof that has the wire type of bytes. messages.cc in src/common/msp/idemix has the numbers.
func (m *anonymousMember) changeProof(field protowire.Number, change func([]byte) []byte) {
	var proof []byte
	for rest := m.identity.Proof; len(rest) > 0; {
		found, _, size := protowire.ConsumeField(rest)
		if found == field {
			value, _ := protowire.ConsumeBytes(rest[protowire.SizeTag(field):])
			proof = appendField(proof, field, change(value))
		} else {
			proof = append(proof, rest[:size]...)
		}
		rest = rest[size:]
	}
	m.identity.Proof = proof
}

func (m *anonymousMember) signer() signer {
	return signer{encode(&msp.SerializedIdentity{Mspid: guestMSP, IdBytes: encode(m.identity)}), m.sign}
}

// Returns what lets the organisation join, and sends a write that its member has endorsed after this change.
func endorsedByMember(change func(*anonymousMember)) func(*network) outcome {
	return func(n *network) outcome {
		if got := n.admitGuest(guestGroup(idemixDefinition(recordedOrganisation()))); !got.isValid() {
			return got
		}
		member := recordedMember()
		change(member)
		return n.order(n.write(guestChaincode, n.newName(), member.signer()).envelope())
	}
}

// Returns what lets the member endorse before and after a configuration block with this change of its organisation.
func endorsedAfter(change func(*msp.IdemixMSPConfig)) func(*network) outcome {
	return func(n *network) outcome {
		organisation, member := recordedOrganisation(), recordedMember().signer()
		if got := n.admitGuest(guestGroup(idemixDefinition(organisation))); !got.isValid() {
			return got
		}
		n.prepare(n.write(guestChaincode, n.newName(), member))
		change(organisation)
		if got := n.redefineGuest(idemixDefinition(organisation)); !got.isValid() {
			return got
		}
		return n.order(n.write(guestChaincode, n.newName(), member).envelope())
	}
}

func replaceRevocationKey(organisation *msp.IdemixMSPConfig) {
	key := must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader))
	organisation.RevocationPk = pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: must(x509.MarshalPKIXPublicKey(key.Public()))})
}

func (m *anonymousMember) takePseudonym(secret, blinding *big.Int) {
	m.secret, m.blinding = secret, blinding
	pseudonym := m.commit(secret, blinding)
	m.identity.NymX, m.identity.NymY = fixedBytes(pseudonym.x), fixedBytes(pseudonym.y)
}

func idemixInputs() []input {
	const secretResponseField, revocationSignatureField = 5, 15
	plusOrder := func(s *big.Int) []byte { return new(big.Int).Add(s, groupOrder).Bytes() }
	withMember := func(name string, change func(*anonymousMember)) input {
		return input{"Idemix: " + name, "10", "0", endorsedByMember(change)}
	}
	return []input{
		{"Idemix: an honest member", "0", "", endorsedByMember(func(*anonymousMember) {})},
		{"Idemix: the organisation moves to another epoch", "10", "0", endorsedAfter(func(o *msp.IdemixMSPConfig) { o.Epoch++ })},
		{"Idemix: the organisation gets another revocation key", "10", "0", endorsedAfter(replaceRevocationKey)},
		withMember("a proof without the revocation key's signature", func(m *anonymousMember) {
			m.changeProof(revocationSignatureField, func([]byte) []byte { return nil })
		}),
		withMember("a proof's scalar is not reduced", func(m *anonymousMember) {
			m.changeProof(secretResponseField, func(s []byte) []byte { return plusOrder(number(s)) })
		}),
		withMember("a signature's scalar is not reduced", func(m *anonymousMember) { m.encodeResponse = plusOrder }),
		withMember("a signature's scalar has a leading zero byte", func(m *anonymousMember) {
			m.encodeResponse = func(s *big.Int) []byte { return slices.Concat([]byte{0}, fixedBytes(s)) }
		}),
		withMember("a pseudonym's coordinates have 1 and 63 bytes", func(m *anonymousMember) {
			m.identity.NymX, m.identity.NymY = m.identity.NymX[:1], slices.Concat(m.identity.NymX[1:], m.identity.NymY)
		}),
		withMember("a pseudonym is not the proof's", func(m *anonymousMember) { m.takePseudonym(randomScalar(), randomScalar()) }),
		withMember("an unknown role", func(m *anonymousMember) {
			m.identity.Role = encode(&msp.MSPRole{MspIdentifier: guestMSP, Role: 99})
		}),
	}
}
