// x509_oracle FIRST COUNT makes the cases of so many seeds, and prints each as a line of JSON, together with what Go's
// standard library says about it. See ../README.md.
package main

import (
	"bufio"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/mldsa"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log"
	"math/big"
	"os"
	"slices"
	"strconv"
	"time"
)

type certificateReport struct {
	DER    string `json:"der"`
	Role   string `json:"role"`
	Fields string `json:"fields"`
}

type report struct {
	Seed         uint64              `json:"seed"`
	Theme        string              `json:"theme"`
	Certificates []certificateReport `json:"certificates"`
	Chain        string              `json:"chain"`
	Sanitised    string              `json:"sanitised"`
	List         string              `json:"list"`
	ListFacts    string              `json:"listFacts"`
}

func extensionOf(extensions []pkix.Extension, id string) *pkix.Extension {
	at := slices.IndexFunc(extensions, func(e pkix.Extension) bool { return e.Id.String() == id })
	if at < 0 {
		return nil
	}
	return &extensions[at]
}

func isSignedWithECDSA(c *x509.Certificate) bool {
	return c.SignatureAlgorithm >= x509.ECDSAWithSHA1 && c.SignatureAlgorithm <= x509.ECDSAWithSHA512
}

func describeKey(key any) string {
	switch key := key.(type) {
	case *ecdsa.PublicKey:
		point, _ := key.Bytes()
		return fmt.Sprintf("ECDSA %s %x", key.Params().Name, sha256.Sum256(point))
	case ed25519.PublicKey:
		return fmt.Sprintf("Ed25519 %x", sha256.Sum256(key))
	case *mldsa.PublicKey:
		return key.Parameters().String()
	case *rsa.PublicKey:
		return "RSA"
	}
	return "other"
}

// describe lists every field that Fabric's MSPs use.
func describe(c *x509.Certificate) string {
	if c == nil {
		return "refused"
	}
	units, serial, pathLength, critical, keyID := "", "0", -1, "", "none"
	for _, unit := range c.Subject.OrganizationalUnit {
		units += fmt.Sprintf("%x,", unit)
	}
	if c.SerialNumber.Sign() != 0 {
		serial = fmt.Sprintf("%X", c.SerialNumber.Bytes())
	}
	if c.IsCA {
		pathLength = c.MaxPathLen
	}
	if len(c.UnhandledCriticalExtensions) > 0 {
		critical = c.UnhandledCriticalExtensions[0].String()
	}
	if extensionOf(c.Extensions, "2.5.29.14") != nil {
		keyID = hex.EncodeToString(c.SubjectKeyId)
	}
	return fmt.Sprintf("subject=%x issuer=%x cn=%x ous=%s serial=%s from=%d to=%d ca=%t path=%d critical=%.100s names=%t "+
		"constraints=%t id=%s key=%s ecdsa=%t signature=%x", c.RawSubject, c.RawIssuer, c.Subject.CommonName, units, serial,
		c.NotBefore.Unix(), c.NotAfter.Unix(), c.IsCA, pathLength, critical, extensionOf(c.Extensions, "2.5.29.17") != nil,
		extensionOf(c.Extensions, "2.5.29.30") != nil, keyID, describeKey(c.PublicKey), isSignedWithECDSA(c), c.Signature)
}

type signatureNumbers struct{ R, S *big.Int }

// sanitise gives a certificate the low S, by way of the general reader and the structure of RFC 5280.
func sanitise(c, issuer *x509.Certificate) string {
	var numbers signatureNumbers
	asn1.Unmarshal(c.Signature, &numbers)
	other := new(big.Int).Sub(issuer.PublicKey.(*ecdsa.PublicKey).Params().N, numbers.S)
	if other.Cmp(numbers.S) > 0 {
		return "unchanged"
	}
	var whole struct {
		Signed struct {
			Raw          asn1.RawContent
			Version      int `asn1:"optional,explicit,tag:0"`
			Serial       *big.Int
			Algorithm    pkix.AlgorithmIdentifier
			Issuer       asn1.RawValue
			Validity     struct{ From, To time.Time }
			Subject, Key asn1.RawValue
			IssuerID     asn1.BitString   `asn1:"optional,tag:1"`
			SubjectID    asn1.BitString   `asn1:"optional,tag:2"`
			Extensions   []pkix.Extension `asn1:"optional,explicit,tag:3"`
		}
		Algorithm pkix.AlgorithmIdentifier
		Signature asn1.BitString
	}
	if _, err := asn1.Unmarshal(c.Raw, &whole); err != nil {
		return "refused"
	}
	low := must(asn1.Marshal(signatureNumbers{numbers.R, other}))
	whole.Signature = asn1.BitString{Bytes: low, BitLength: 8 * len(low)}
	der := must(asn1.Marshal(whole))
	if _, err := x509.ParseCertificate(der); err != nil {
		return "refused"
	}
	return hex.EncodeToString(der)
}

// describeList says what a list means for the leaf and its issuer, which are nil if they are refused.
func describeList(der []byte, leaf, issuer *x509.Certificate) string {
	list, err := x509.ParseDERCRL(der)
	if err != nil {
		return "refused"
	}
	if slices.Contains([]string{"1.2.840.10045.4.1", "1.2.840.10045.4.3.2", "1.2.840.10045.4.3.3", "1.2.840.10045.4.3.4"},
		list.SignatureAlgorithm.Algorithm.String()) {
		var numbers signatureNumbers
		if _, err := asn1.Unmarshal(list.SignatureValue.RightAlign(), &numbers); err != nil || numbers.R.Sign() <= 0 || numbers.S.Sign() <= 0 {
			return "refused"
		}
		plain := must(asn1.Marshal(numbers))
		list.SignatureValue = asn1.BitString{Bytes: plain, BitLength: 8 * len(plain)}
	}
	keyID := "none"
	if e := extensionOf(list.TBSCertList.Extensions, "2.5.29.35"); e != nil {
		var fields struct {
			ID     []byte  `asn1:"optional,tag:0"`
			Issuer []byte  `asn1:"optional,tag:1"`
			Serial big.Int `asn1:"optional,tag:2"`
		}
		if _, err := asn1.Unmarshal(e.Value, &fields); err == nil {
			keyID = hex.EncodeToString(fields.ID)
		}
	}
	listed := leaf != nil && slices.ContainsFunc(list.TBSCertList.RevokedCertificates,
		func(entry pkix.RevokedCertificate) bool { return entry.SerialNumber.Cmp(leaf.SerialNumber) == 0 })
	return fmt.Sprintf("id=%s listed=%t signed=%t", keyID, listed, issuer != nil && issuer.CheckCRLSignature(list) == nil)
}

func examine(seed uint64) report {
	made := makeCase(seed)
	r := report{Seed: seed, Theme: made.theme, Chain: "none"}
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	var parsed []*x509.Certificate
	for _, one := range made.certificates {
		c, _ := x509.ParseCertificate(one.der)
		parsed = append(parsed, c)
		r.Certificates = append(r.Certificates, certificateReport{hex.EncodeToString(one.der), one.role, describe(c)})
		if c != nil && one.role == "root" {
			options.Roots.AddCert(c)
		} else if c != nil && one.role == "intermediate" {
			options.Intermediates.AddCert(c)
		}
	}
	if made.list != nil {
		r.List, r.ListFacts = hex.EncodeToString(made.list), describeList(made.list, parsed[0], parsed[1])
	}
	if parsed[0] == nil {
		return r
	}
	options.CurrentTime = parsed[0].NotBefore.Add(time.Second)
	chains, _ := parsed[0].Verify(options)
	if len(chains) > 1 {
		r.Chain = fmt.Sprint(len(chains), " chains")
	} else if len(chains) == 1 {
		r.Chain = "through"
		for _, member := range chains[0] {
			r.Chain += fmt.Sprint(" ", slices.IndexFunc(parsed, member.Equal))
		}
		if len(chains[0]) > 1 && isSignedWithECDSA(parsed[0]) {
			r.Sanitised = sanitise(parsed[0], chains[0][1])
		}
	}
	return r
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: x509_oracle FIRST COUNT")
	}
	first, count := must(strconv.ParseUint(os.Args[1], 10, 64)), must(strconv.ParseUint(os.Args[2], 10, 64))
	out := bufio.NewWriter(os.Stdout)
	for i := range count {
		out.Write(append(must(json.Marshal(examine(first+i))), '\n'))
	}
	must(0, out.Flush())
}
