// Has the inputs in which an organisation with one unusual certificate joins, and its member endorses.
package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/mldsa"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"net"
	"strings"
	"time"

	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
)

// A certificate can be changed until it is issued.
type certificate struct {
	x509.Certificate
	key crypto.Signer
}

func newCertificate(unit string, usage x509.KeyUsage) *certificate {
	return &certificate{key: must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), Certificate: x509.Certificate{
		Subject:   pkix.Name{OrganizationalUnit: []string{unit}, CommonName: "guest"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		KeyUsage: usage, BasicConstraintsValid: true, IsCA: usage == x509.KeyUsageCertSign, SubjectKeyId: []byte(rand.Text())}}
}

func (c *certificate) issuedBy(issuer *certificate) []byte {
	der := must(x509.CreateCertificate(rand.Reader, &c.Certificate, &issuer.Certificate, c.key.Public(), issuer.key))
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

type organisation struct{ root, intermediate, tlsRoot, member *certificate }

func newOrganisation() organisation {
	authority := func(name string) *certificate { return newCertificate(name, x509.KeyUsageCertSign) }
	return organisation{authority("root"), authority("intermediate"), authority("tls"), newCertificate("peer", x509.KeyUsageDigitalSignature)}
}

func (o organisation) definition() *msp.MSPConfig {
	unit := func(name string) *msp.FabricOUIdentifier {
		return &msp.FabricOUIdentifier{OrganizationalUnitIdentifier: name}
	}
	return &msp.MSPConfig{Config: encode(&msp.FabricMSPConfig{
		Name:              guestMSP,
		RootCerts:         [][]byte{o.root.issuedBy(o.root)},
		IntermediateCerts: [][]byte{o.intermediate.issuedBy(o.root)},
		TlsRootCerts:      [][]byte{o.tlsRoot.issuedBy(o.tlsRoot)},
		FabricNodeOus: &msp.FabricNodeOUs{Enable: true,
			PeerOuIdentifier: unit("peer"), ClientOuIdentifier: unit("client"), AdminOuIdentifier: unit("admin")},
	})}
}

// Returns what lets an organisation with this change join, and sends a write that its member has endorsed.
func endorsedBy(change func(organisation)) func(*network) outcome {
	return func(n *network) outcome {
		o := newOrganisation()
		change(o)
		if got := n.admitGuest(guestGroup(o.definition())); !got.isValid() {
			return got
		}
		if isMLDSA(o.root) || isMLDSA(o.intermediate) {
			n.order() // The configuration is certainly in force after one more block.
			if strings.Contains(troubles(), "ML-DSA") {
				return outcome{notChecked: "both peers accept the configuration, but this program's OpenSSL has no ML-DSA"}
			}
		}
		member := certifiedSigner(guestMSP, o.member.issuedBy(o.intermediate), o.member.key.(*ecdsa.PrivateKey))
		return n.order(n.write(guestChaincode, n.newName(), member).envelope())
	}
}

func useMLDSA(c *certificate) { c.key = must(mldsa.GenerateKey(mldsa.MLDSA65())) }

func isMLDSA(c *certificate) bool {
	_, isIt := c.key.(*mldsa.PrivateKey)
	return isIt
}

// Adds an attribute to the subject. Its type is 2.5.4.attribute.
func (c *certificate) addName(attribute int, value any) {
	c.Subject.ExtraNames = append(c.Subject.ExtraNames,
		pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{2, 5, 4, attribute}, Value: value})
}

const (
	mailboxTag = 1
	addressTag = 7
)

// Sets one alternative name as it is. Go's library would correct or refuse the unusual ones.
func (c *certificate) setAlternativeName(tag int, name []byte) {
	names := must(asn1.Marshal([]asn1.RawValue{{Class: asn1.ClassContextSpecific, Tag: tag, Bytes: name}}))
	c.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 17}, Value: names}}
}

const (
	permitted = 0
	excluded  = 1
)

// Returns the change by which the member has the address 192.0.2.1, and its CA the constraint 192.0.2.9/24.
func constraintWithHostBits(list int) func(organisation) {
	return func(o organisation) {
		base := asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: addressTag, Bytes: []byte{192, 0, 2, 9, 255, 255, 255, 0}}
		subtrees := asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: list, IsCompound: true, Bytes: must(asn1.Marshal([]asn1.RawValue{base}))}
		o.intermediate.ExtraExtensions = []pkix.Extension{
			{Id: asn1.ObjectIdentifier{2, 5, 29, 30}, Critical: true, Value: must(asn1.Marshal([]asn1.RawValue{subtrees}))}}
		o.member.setAlternativeName(addressTag, []byte{192, 0, 2, 1})
	}
}

func mailboxUnderConstraints(mailbox string) func(organisation) {
	return func(o organisation) {
		o.intermediate.ExcludedDNSDomains = []string{"excluded.example"}
		o.member.setAlternativeName(mailboxTag, []byte(mailbox))
	}
}

func nameInputs() (inputs []input) {
	const description, postalAddress, uniqueIdentifier = 13, 16, 45
	const visibleString, universalString = 26, 28
	for _, name := range []struct {
		kind      string
		attribute int
		value     any
	}{
		{"a unique identifier", uniqueIdentifier, asn1.BitString{Bytes: []byte{7}, BitLength: 8}},
		{"a postal address", postalAddress, []string{"1 Main Street", "Springfield"}},
		{"a date", description, asn1.RawValue{Tag: asn1.TagGeneralizedTime, Bytes: []byte("20000101120000Z")}},
		{"a VisibleString", description, asn1.RawValue{Tag: visibleString, Bytes: []byte("text")}},
		{"a UniversalString", description, asn1.RawValue{Tag: universalString, Bytes: []byte{0, 0, 0, 't'}}},
	} {
		add := func(owner string, of func(organisation) *certificate) {
			inputs = append(inputs, input{owner + " name has " + name.kind, "0", "",
				endorsedBy(func(o organisation) { of(o).addName(name.attribute, name.value) })})
		}
		add("an endorser's", func(o organisation) *certificate { return o.member })
		add("a CA's", func(o organisation) *certificate { return o.intermediate })
		add("a TLS CA's", func(o organisation) *certificate { return o.tlsRoot })
	}
	return inputs
}

func certificateInputs() []input {
	return append([]input{
		{"ordinary certificates", "0", "", endorsedBy(func(organisation) {})},
		{"an endorser has an IPv4-mapped address", "10", "",
			endorsedBy(func(o organisation) { o.member.setAlternativeName(addressTag, net.IPv4(192, 0, 2, 1).To16()) })},
		{"a mailbox with one @ under name constraints", "0", "", endorsedBy(mailboxUnderConstraints("a@example.com"))},
		{"a mailbox with two @ under name constraints", "10", "", endorsedBy(mailboxUnderConstraints("a@b@example.com"))},
		{"a permitted network has host bits", "0", "", endorsedBy(constraintWithHostBits(permitted))},
		{"an excluded network has host bits", "10", "", endorsedBy(constraintWithHostBits(excluded))},
		{"a TLS CA has an ML-DSA key", "0", "", endorsedBy(func(o organisation) { useMLDSA(o.tlsRoot) })},
		{"a root CA has an ML-DSA key", "0", refused, endorsedBy(func(o organisation) { useMLDSA(o.root) })},
		{"an intermediate CA has an ML-DSA key", "0", refused, endorsedBy(func(o organisation) { useMLDSA(o.intermediate) })},
	}, nameInputs()...)
}
