package main

import (
	"encoding/hex"
	"fmt"

	cb "github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/rwset"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/rwset/kvrwset"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/types/known/timestamppb"
)

const nonceBytes, eventBytes = 24, 100

// A transaction begins as a proposal, and gets its envelope once it is endorsed.
type transaction struct {
	id       string
	user     identity
	header   *cb.Header
	input    []byte
	envelope []byte
}

type block []*transaction

func propose(user identity, channel, chaincode, function string, argument []byte) *transaction {
	nonce, name := randomBytes(nonceBytes), &pb.ChaincodeID{Name: chaincode}
	id := hex.EncodeToString(hash(nonce, user.serialized))
	spec := &pb.ChaincodeSpec{ChaincodeId: name, Input: &pb.ChaincodeInput{Args: [][]byte{[]byte(function), argument}}}
	header := &cb.Header{
		ChannelHeader: encode(&cb.ChannelHeader{Type: int32(cb.HeaderType_ENDORSER_TRANSACTION), ChannelId: channel, TxId: id,
			Timestamp: timestamppb.Now(), Extension: encode(&pb.ChaincodeHeaderExtension{ChaincodeId: name})}),
		SignatureHeader: encode(&cb.SignatureHeader{Creator: user.serialized, Nonce: nonce}),
	}
	input := encode(&pb.ChaincodeProposalPayload{Input: encode(&pb.ChaincodeInvocationSpec{ChaincodeSpec: spec})})
	return &transaction{id: id, user: user, header: header, input: input}
}

func (t *transaction) seal(response []byte, endorsements ...*pb.Endorsement) *transaction {
	action := encode(&pb.ChaincodeActionPayload{ChaincodeProposalPayload: t.input,
		Action: &pb.ChaincodeEndorsedAction{ProposalResponsePayload: response, Endorsements: endorsements}})
	data := encode(&pb.Transaction{Actions: []*pb.TransactionAction{{Header: t.header.SignatureHeader, Payload: action}}})
	payload := encode(&cb.Payload{Header: t.header, Data: data})
	t.envelope = encode(&cb.Envelope{Payload: payload, Signature: t.user.sign(payload)})
	return t
}

// generate endorses a result with the keys of both peers, without calling them.
func (n *network) generate(result *rwset.NsReadWriteSet) *transaction {
	t := propose(n.nextUser(), channelName, chaincodeName, "write", nil)
	result.Namespace = chaincodeName
	var event []byte
	if n.hasEvents {
		event = encode(&pb.ChaincodeEvent{ChaincodeId: chaincodeName, TxId: t.id, EventName: "written", Payload: randomBytes(eventBytes)})
	}
	action := encode(&pb.ChaincodeAction{Events: event, Results: encode(&rwset.TxReadWriteSet{NsRwset: []*rwset.NsReadWriteSet{result}}),
		Response:    &pb.Response{Status: int32(cb.Status_SUCCESS)},
		ChaincodeId: &pb.ChaincodeID{Name: chaincodeName, Version: chaincodeVersion}})
	response := encode(&pb.ProposalResponsePayload{Extension: action,
		ProposalHash: hash(t.header.ChannelHeader, t.header.SignatureHeader, t.input)})
	var endorsements []*pb.Endorsement
	for _, p := range []*peer{n.measured, n.other} {
		endorsements = append(endorsements, &pb.Endorsement{Endorser: p.serialized, Signature: p.sign(response, p.serialized)})
	}
	return t.seal(response, endorsements...)
}

func (n *network) publicWrite(keys span) *transaction {
	set := &kvrwset.KVRWSet{}
	for i := range keys.Count {
		set.Writes = append(set.Writes, &kvrwset.KVWrite{Key: keys.key(i), Value: keys.value(i)})
	}
	return n.generate(&rwset.NsReadWriteSet{Rwset: encode(set)})
}

// filler writes one public key that no row uses.
func (n *network) filler(bytes int) *transaction {
	write := &kvrwset.KVWrite{Key: fmt.Sprint("filler", n.orderer.height()), Value: randomBytes(bytes)}
	return n.generate(&rwset.NsReadWriteSet{Rwset: encode(&kvrwset.KVRWSet{Writes: []*kvrwset.KVWrite{write}})})
}

// lostWrite has the hashes of a private value that no peer has.
func (n *network) lostWrite() *transaction {
	secret := randomBytes(nonceBytes)
	set := encode(&kvrwset.HashedRWSet{HashedWrites: []*kvrwset.KVWriteHash{{KeyHash: hash(secret), ValueHash: hash(secret)}}})
	return n.generate(&rwset.NsReadWriteSet{CollectionHashedRwset: []*rwset.CollectionHashedReadWriteSet{
		{CollectionName: lastingCollection, HashedRwset: set, PvtRwsetHash: hash(set)}}})
}
