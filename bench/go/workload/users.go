package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"

	"github.com/golang/protobuf/proto"
	"github.com/hyperledger/fabric-protos-go/msp"
	"github.com/hyperledger/fabric/bccsp/utils"
)

type issuedUser struct {
	identity []byte
	key      *ecdsa.PrivateKey
}

func (u issuedUser) Serialize() ([]byte, error) { return u.identity, nil }

func (u issuedUser) Sign(message []byte) ([]byte, error) {
	digest := sha256.Sum256(message)
	return utils.SignatureToLowS(&u.key.PublicKey, must(ecdsa.SignASN1(rand.Reader, u.key, digest[:])))
}

func readPEM(pattern string) []byte {
	block, _ := pem.Decode(must(os.ReadFile(must(filepath.Glob(pattern))[0])))
	return block.Bytes
}

// issueUsers makes users like the one in a folder of cryptogen, with its CA. Every run makes the same certificates.
func issueUsers(folder string, count int) (users []issuedUser) {
	authority := must(x509.ParseCertificate(readPEM(folder + "/../../ca/*.pem")))
	secret := readPEM(folder + "/../../ca/*_sk")
	authorityKey := must(x509.ParsePKCS8PrivateKey(secret))
	template := must(x509.ParseCertificate(readPEM(folder + "/msp/signcerts/*")))
	template.RawSubject = nil
	for i := range count {
		seed := sha256.Sum256(fmt.Appendf(nil, "%x %d", secret, i))
		key := must(ecdsa.ParseRawPrivateKey(elliptic.P256(), seed[:]))
		template.SerialNumber = big.NewInt(int64(i + 1))
		template.Subject.CommonName = fmt.Sprint("user", i)
		der := must(x509.CreateCertificate(nil, template, authority, key.Public(), authorityKey))
		text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
		users = append(users, issuedUser{must(proto.Marshal(&msp.SerializedIdentity{Mspid: "Org1MSP", IdBytes: text})), key})
	}
	return users
}
