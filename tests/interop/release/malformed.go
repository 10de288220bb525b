// Has the inputs in which a transaction lacks a part, or has one that does not decode.
package main

import (
	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/rwset/kvrwset"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/proto"
)

// No protobuf message decodes from this.
var undecodable = []byte{0xff}

// Returns what sends the first envelope, and an ordinary write in the same block.
func thenWrite(first func(*network) *common.Envelope) func(*network) outcome {
	return func(n *network) outcome {
		return n.order(first(n), n.write(plainChaincode, n.newName(), n.endorsers[0]).envelope())
	}
}

// Returns what sends a write whose part of type T is changed, and an ordinary write in the same block.
func altered[T proto.Message](change func(T)) func(*network) outcome {
	return thenWrite(func(n *network) *common.Envelope {
		t := n.write(plainChaincode, n.newName(), n.endorsers[0])
		t.alter = func(part proto.Message) {
			if wanted, isIt := part.(T); isIt {
				change(wanted)
			}
		}
		return t.envelope()
	})
}

func junkOfType(kind common.HeaderType) func(*network) outcome {
	return thenWrite(func(n *network) *common.Envelope { return message(kind, n.client, undecodable) })
}

func policyThroughAnotherChaincode(n *network) outcome {
	key := n.newName()
	unendorsed := n.setKeyPolicy(key, encode(anyOf(role(org1, peerRole))))
	unendorsed.chaincode = guestChaincode
	return n.order(unendorsed.envelope(), n.write(plainChaincode, key, n.endorsers[0]).envelope())
}

func policyOfDuplicate(n *network) outcome {
	key := n.newName()
	twice := n.setKeyPolicy(key, encode(anyOf(role(org1, peerRole))), n.endorsers[0]).envelope()
	n.order(twice)
	return n.order(twice, n.write(plainChaincode, key, n.endorsers[0]).envelope())
}

func undecodableKeyPolicy(n *network) outcome {
	key := n.newName()
	n.prepare(n.setKeyPolicy(key, undecodable, n.endorsers[0]))
	return n.order(n.write(plainChaincode, key, n.endorsers...).envelope())
}

func rowWithoutVersion(n *network) outcome {
	key := n.newName()
	n.prepare(n.write(plainChaincode, key, n.endorsers[0]))
	rows := &kvrwset.RangeQueryInfo_RawReads{RawReads: &kvrwset.QueryReads{KvReads: []*kvrwset.KVRead{{Key: key}}}}
	query := &kvrwset.RangeQueryInfo{StartKey: key, EndKey: key + "!", ItrExhausted: true, ReadsInfo: rows}
	results := &kvrwset.KVRWSet{RangeQueriesInfo: []*kvrwset.RangeQueryInfo{query}}
	return n.order(n.call(plainChaincode, results, n.endorsers[0]).envelope())
}

func malformedInputs() []input {
	return []input{
		{"a message of type 0, then a write", "3 0", notSent, junkOfType(common.HeaderType_MESSAGE)},
		{"a transaction that does not decode, then a write", "5 0", notSent, junkOfType(common.HeaderType_ENDORSER_TRANSACTION)},
		{"a transaction without actions, then a write", "5 0", notSent, altered(func(t *peer.Transaction) { t.Actions = nil })},
		{"an action without payload, then a write", "5 0", "", altered(func(t *peer.Transaction) { t.Actions[0].Payload = nil })},
		{"an action without endorsed action, then a write", "5 0", "",
			altered(func(p *peer.ChaincodeActionPayload) { p.Action = nil })},
		{"a response without extension, then a write", "21 0", "",
			altered(func(p *peer.ProposalResponsePayload) { p.Extension = nil })},
		{"results that do not decode, then a write", "22 0", "", altered(func(a *peer.ChaincodeAction) { a.Results = undecodable })},
		{"a write to a key whose policy does not decode", "10", notSent, undecodableKeyPolicy},
		{"an unendorsed call of another chaincode sets a key's policy, then a write", "10 0", notSent, policyThroughAnotherChaincode},
		{"a duplicate sets a key's policy, then a write", "9 0", notSent, policyOfDuplicate},
		{"a range has a row without a version", "12", "", rowWithoutVersion},
	}
}
