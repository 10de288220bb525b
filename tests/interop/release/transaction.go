// Builds signed transactions without an endorsing peer, so that any part of them can be unusual.
package main

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"encoding/pem"
	"log"
	"math/big"
	"os"
	"path/filepath"
	"slices"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/rwset"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/rwset/kvrwset"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer/lifecycle"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
)

const (
	plainChaincode = "plain" // A peer of Org1 endorses it.
	guestChaincode = "guest" // A member of the guest endorses it.
)

// A request for blocks must name the TLS certificate of its connection.
var tlsCertificateHash []byte

func encode(m proto.Message) []byte { return must(proto.Marshal(m)) }

func decode[T any, P interface {
	*T
	proto.Message
}](encoded []byte) P {
	m := P(new(T))
	check(proto.Unmarshal(encoded, m))
	return m
}

func digest(parts ...[]byte) []byte {
	sum := sha256.Sum256(slices.Concat(parts...))
	return sum[:]
}

// Returns the content of the one file that matches the pattern.
func readFile(pattern string) []byte {
	files := must(filepath.Glob(pattern))
	if len(files) != 1 {
		log.Fatalf("%d files match %s", len(files), pattern)
	}
	return must(os.ReadFile(files[0]))
}

type signer struct {
	identity []byte // a SerializedIdentity
	sign     func(message []byte) []byte
}

func certifiedSigner(mspID string, certificate []byte, key *ecdsa.PrivateKey) signer {
	return signer{encode(&msp.SerializedIdentity{Mspid: mspID, IdBytes: certificate}), func(message []byte) []byte {
		r, s, err := ecdsa.Sign(rand.Reader, key, digest(message))
		check(err)
		// Fabric accepts only the lower of the two values of S.
		if other := new(big.Int).Sub(key.Params().N, s); other.Cmp(s) < 0 {
			s = other
		}
		return must(asn1.Marshal([]*big.Int{r, s}))
	}}
}

func loadSigner(mspID, folder string) signer {
	folder = filepath.Join(*cryptoFolder, folder, "msp")
	key, _ := pem.Decode(readFile(folder + "/keystore/*"))
	return certifiedSigner(mspID, readFile(folder+"/signcerts/*"), must(x509.ParsePKCS8PrivateKey(key.Bytes)).(*ecdsa.PrivateKey))
}

func newSignatureHeader(creator signer) *common.SignatureHeader {
	return &common.SignatureHeader{Creator: creator.identity, Nonce: []byte(rand.Text())}
}

func newHeader(kind common.HeaderType, creator signer, extension []byte) *common.Header {
	signature := newSignatureHeader(creator)
	return &common.Header{SignatureHeader: encode(signature), ChannelHeader: encode(&common.ChannelHeader{
		Type: int32(kind), ChannelId: *channel, Timestamp: timestamppb.Now(), TlsCertHash: tlsCertificateHash,
		TxId: hex.EncodeToString(digest(signature.Nonce, signature.Creator)), Extension: extension})}
}

func seal(header *common.Header, data []byte, creator signer) *common.Envelope {
	payload := encode(&common.Payload{Header: header, Data: data})
	return &common.Envelope{Payload: payload, Signature: creator.sign(payload)}
}

// Returns a signed envelope of any type.
func message(kind common.HeaderType, creator signer, data []byte) *common.Envelope {
	return seal(newHeader(kind, creator, nil), data, creator)
}

type transaction struct {
	chaincode string
	results   *rwset.NsReadWriteSet
	creator   signer
	endorsers []signer
	// This may change each part before it is encoded. What contains the part is hashed and signed afterwards.
	alter func(part proto.Message)
}

func (t transaction) envelope() *common.Envelope {
	part := func(m proto.Message) []byte {
		if t.alter != nil {
			t.alter(m)
		}
		return encode(m)
	}
	id := &peer.ChaincodeID{Name: t.chaincode, Version: "1"}
	header := newHeader(common.HeaderType_ENDORSER_TRANSACTION, t.creator, encode(&peer.ChaincodeHeaderExtension{ChaincodeId: id}))
	proposal := encode(&peer.ChaincodeProposalPayload{
		Input: encode(&peer.ChaincodeInvocationSpec{ChaincodeSpec: &peer.ChaincodeSpec{ChaincodeId: id}})})
	results := encode(&rwset.TxReadWriteSet{NsRwset: []*rwset.NsReadWriteSet{t.results}})
	response := part(&peer.ProposalResponsePayload{
		ProposalHash: digest(header.ChannelHeader, header.SignatureHeader, proposal),
		Extension:    part(&peer.ChaincodeAction{ChaincodeId: id, Results: results, Response: &peer.Response{Status: 200}})})
	endorsed := &peer.ChaincodeEndorsedAction{ProposalResponsePayload: response}
	for _, endorser := range t.endorsers {
		endorsed.Endorsements = append(endorsed.Endorsements,
			&peer.Endorsement{Endorser: endorser.identity, Signature: endorser.sign(slices.Concat(response, endorser.identity))})
	}
	action := &peer.TransactionAction{Header: header.SignatureHeader,
		Payload: part(&peer.ChaincodeActionPayload{ChaincodeProposalPayload: proposal, Action: endorsed})}
	return seal(header, part(&peer.Transaction{Actions: []*peer.TransactionAction{action}}), t.creator)
}

// Returns the client's transaction with these results in the chaincode's namespace.
func (n *network) call(chaincode string, results *kvrwset.KVRWSet, endorsers ...signer) transaction {
	return transaction{chaincode: chaincode, creator: n.client, endorsers: endorsers,
		results: &rwset.NsReadWriteSet{Namespace: chaincode, Rwset: encode(results)}}
}

func writing(key, value string) *kvrwset.KVRWSet {
	return &kvrwset.KVRWSet{Writes: []*kvrwset.KVWrite{{Key: key, Value: []byte(value)}}}
}

func (n *network) write(chaincode, key string, endorsers ...signer) transaction {
	return n.call(chaincode, writing(key, "value"), endorsers...)
}

// Returns a transaction that writes a key of the plain chaincode, and gives it an endorsement policy.
func (n *network) setKeyPolicy(key string, policy []byte, endorsers ...signer) transaction {
	results := writing(key, "value")
	results.MetadataWrites = []*kvrwset.KVMetadataWrite{
		{Key: key, Entries: []*kvrwset.KVMetadataEntry{{Name: peer.MetaDataKeys_VALIDATION_PARAMETER.String(), Value: policy}}}}
	return n.call(plainChaincode, results, endorsers...)
}

func applicationPolicy(policy *common.SignaturePolicyEnvelope) *peer.ApplicationPolicy {
	return &peer.ApplicationPolicy{Type: &peer.ApplicationPolicy_SignaturePolicy{SignaturePolicy: policy}}
}

func (n *network) define(name string, policy *common.SignaturePolicyEnvelope, collections ...*peer.CollectionConfig) {
	n.defineWith(name, applicationPolicy(policy), collections...)
}

// Commits a definition by the keys of docs/protocol/validation.md#chaincode-definitions. Validation needs no approvals.
func (n *network) defineWith(name string, policy *peer.ApplicationPolicy, collections ...*peer.CollectionConfig) {
	results := &kvrwset.KVRWSet{}
	metadata := &lifecycle.StateMetadata{Datatype: "ChaincodeDefinition"}
	add := func(field string, data *lifecycle.StateData) {
		metadata.Fields = append(metadata.Fields, field)
		results.Writes = append(results.Writes, &kvrwset.KVWrite{Key: "namespaces/fields/" + name + "/" + field, Value: encode(data)})
	}
	holding := func(m proto.Message) *lifecycle.StateData {
		return &lifecycle.StateData{Type: &lifecycle.StateData_Bytes{Bytes: encode(m)}}
	}
	add("Sequence", &lifecycle.StateData{Type: &lifecycle.StateData_Int64{Int64: 1}})
	add("EndorsementInfo", holding(&lifecycle.ChaincodeEndorsementInfo{Version: "1", EndorsementPlugin: "escc"}))
	add("ValidationInfo", holding(&lifecycle.ChaincodeValidationInfo{ValidationPlugin: "vscc", ValidationParameter: encode(policy)}))
	add("Collections", holding(&peer.CollectionConfigPackage{Config: collections}))
	results.Writes = append(results.Writes, &kvrwset.KVWrite{Key: "namespaces/metadata/" + name, Value: encode(metadata)})
	n.prepare(n.call("_lifecycle", results, n.endorsers...))
}
