package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
)

const organisation = "Org1MSP"

type identity struct {
	serialized []byte
	key        *ecdsa.PrivateKey
}

func newIdentity(mspID string, certificate []byte, key *ecdsa.PrivateKey) identity {
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	return identity{encode(&msp.SerializedIdentity{Mspid: mspID, IdBytes: text}), key}
}

func readPEM(pattern string) []byte {
	block, _ := pem.Decode(must(os.ReadFile(must(filepath.Glob(pattern))[0])))
	return block.Bytes
}

func readKey(pattern string) *ecdsa.PrivateKey {
	return must(x509.ParsePKCS8PrivateKey(readPEM(pattern))).(*ecdsa.PrivateKey)
}

func readIdentity(mspID, folder string) identity {
	return newIdentity(mspID, readPEM(folder+"/msp/signcerts/*"), readKey(folder+"/msp/keystore/*"))
}

func hash(parts ...[]byte) []byte {
	sum := sha256.Sum256(slices.Concat(parts...))
	return sum[:]
}

func randomBytes(count int) []byte {
	bytes := make([]byte, count)
	must(rand.Read(bytes))
	return bytes
}

// A lowSigner makes signatures with a low S, as Fabric's clients and CA do.
type lowSigner struct{ *ecdsa.PrivateKey }

func (k lowSigner) Sign(random io.Reader, digest []byte, _ crypto.SignerOpts) ([]byte, error) {
	r, s, err := ecdsa.Sign(random, k.PrivateKey, digest)
	check(err)
	if other := new(big.Int).Sub(k.Params().N, s); other.Cmp(s) < 0 {
		s = other
	}
	return asn1.Marshal([]*big.Int{r, s})
}

func (i identity) sign(parts ...[]byte) []byte {
	return must(lowSigner{i.key}.Sign(rand.Reader, hash(parts...), nil))
}

// usersInTurns returns a function that yields the next of so many users. The CA in the folder issues each at its first turn.
func usersInTurns(folder string, count int) func() identity {
	authority, authorityKey := must(x509.ParseCertificate(readPEM(folder+"/ca/*.pem"))), readKey(folder+"/ca/*_sk")
	template := must(x509.ParseCertificate(readPEM(folder + "/users/User1*/msp/signcerts/*")))
	template.RawSubject = nil
	var lock sync.Mutex
	var users []identity
	turn := -1
	return func() identity {
		lock.Lock()
		defer lock.Unlock()
		if turn++; turn < count {
			key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
			template.SerialNumber, template.Subject.CommonName = big.NewInt(int64(turn+1)), fmt.Sprint("user", turn)
			certificate := must(x509.CreateCertificate(rand.Reader, template, authority, key.Public(), lowSigner{authorityKey}))
			users = append(users, newIdentity(organisation, certificate, key))
		}
		return users[turn%count]
	}
}
