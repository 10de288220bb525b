// Has the inputs with policies at and beyond Fabric's limits, in each place that can hold a policy.
package main

import (
	"slices"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/rwset"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/rwset/kvrwset"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
)

const (
	memberRole = msp.MSPRole_MEMBER
	peerRole   = msp.MSPRole_PEER
)

func role(mspID string, kind msp.MSPRole_MSPRoleType) *msp.MSPPrincipal {
	return &msp.MSPPrincipal{Principal: encode(&msp.MSPRole{MspIdentifier: mspID, Role: kind})}
}

func outOf(threshold int32, rules ...*common.SignaturePolicy) *common.SignaturePolicy {
	return &common.SignaturePolicy{Type: &common.SignaturePolicy_NOutOf_{NOutOf: &common.SignaturePolicy_NOutOf{N: threshold, Rules: rules}}}
}

var firstPrincipal = &common.SignaturePolicy{Type: &common.SignaturePolicy_SignedBy{}}

func policyOf(rule *common.SignaturePolicy, principal *msp.MSPPrincipal) *common.SignaturePolicyEnvelope {
	return &common.SignaturePolicyEnvelope{Rule: rule, Identities: []*msp.MSPPrincipal{principal}}
}

// Returns the policy that any signer with this principal satisfies.
func anyOf(principal *msp.MSPPrincipal) *common.SignaturePolicyEnvelope {
	return policyOf(outOf(1, firstPrincipal), principal)
}

// Returns a combined principal of this depth, whose innermost level has so many copies of the principal.
func combined(principal *msp.MSPPrincipal, depth, parts int) *msp.MSPPrincipal {
	outer := &msp.MSPPrincipal{PrincipalClassification: msp.MSPPrincipal_COMBINED,
		Principal: encode(&msp.CombinedPrincipal{Principals: slices.Repeat([]*msp.MSPPrincipal{principal}, parts)})}
	if depth == 1 {
		return outer
	}
	return combined(outer, depth-1, 1)
}

func underKeyPolicy(n *network, policy *common.SignaturePolicyEnvelope) outcome {
	key := n.newName()
	n.prepare(n.setKeyPolicy(key, encode(policy), n.endorsers[0]))
	return n.order(n.write(plainChaincode, key, n.endorsers[0]).envelope())
}

func underChaincodePolicy(n *network, policy *common.SignaturePolicyEnvelope) outcome {
	chaincode := n.newName()
	n.define(chaincode, policy)
	return n.order(n.write(chaincode, "key", n.endorsers[0]).envelope())
}

// No peer is a member of the collection, so neither waits for its private data.
func underCollectionPolicy(n *network, policy *common.SignaturePolicyEnvelope) outcome {
	chaincode := n.newName()
	members := &peer.CollectionPolicyConfig_SignaturePolicy{SignaturePolicy: anyOf(role("OrdererMSP", memberRole))}
	collection := &peer.StaticCollectionConfig{Name: "secrets", EndorsementPolicy: applicationPolicy(policy),
		MemberOrgsPolicy: &peer.CollectionPolicyConfig{Payload: members}}
	n.define(chaincode, anyOf(role(org1, peerRole)),
		&peer.CollectionConfig{Payload: &peer.CollectionConfig_StaticCollectionConfig{StaticCollectionConfig: collection}})
	hash := digest([]byte("secret"))
	t := n.call(chaincode, &kvrwset.KVRWSet{}, n.endorsers[0])
	t.results.CollectionHashedRwset = []*rwset.CollectionHashedReadWriteSet{{CollectionName: collection.Name, PvtRwsetHash: hash,
		HashedRwset: encode(&kvrwset.HashedRWSet{HashedWrites: []*kvrwset.KVWriteHash{{KeyHash: hash, ValueHash: hash}}})}}
	return n.order(t.envelope())
}

func underChannelPolicy(n *network, policy *common.SignaturePolicyEnvelope) outcome {
	group := guestGroup(newOrganisation().definition())
	group.Policies["Unusual"] = configPolicy(policy)
	if got := n.admitGuest(group); !got.isValid() {
		return got
	}
	chaincode := n.newName()
	n.defineWith(chaincode, &peer.ApplicationPolicy{Type: &peer.ApplicationPolicy_ChannelConfigPolicyReference{
		ChannelConfigPolicyReference: "/Channel/Application/" + n.guest + "/Unusual"}})
	return n.order(n.write(chaincode, "key", n.endorsers[0]).envelope())
}

// A peer of Org1 endorses each write. It would satisfy each of these policies if there were no limits.
func policyInputs() (inputs []input) {
	endorser := role(org1, peerRole)
	negative := outOf(-1, firstPrincipal)
	for _, p := range []struct {
		name                           string
		policy                         *common.SignaturePolicyEnvelope
		code, inConfiguration, inOlder string
	}{
		{"a negative threshold", policyOf(negative, endorser), "10", refused, "0"},
		{"a negative threshold as one choice", policyOf(outOf(1, firstPrincipal, negative), endorser), "10", refused, "0"},
		{"combined principals 8 deep", anyOf(combined(endorser, 8, 1)), "0", "0", ""},
		{"combined principals 9 deep", anyOf(combined(endorser, 9, 1)), "10", "10", "0"},
		{"a combined principal of 1,024 parts", anyOf(combined(endorser, 1, 1024)), "0", "0", ""},
		{"a combined principal of 1,025 parts", anyOf(combined(endorser, 1, 1025)), "10", "10", "0"},
	} {
		add := func(place, code string, send func(*network, *common.SignaturePolicyEnvelope) outcome) {
			inputs = append(inputs, input{place + " has " + p.name, code, p.inOlder, func(n *network) outcome { return send(n, p.policy) }})
		}
		add("a key's policy", p.code, underKeyPolicy)
		add("a chaincode's policy", p.code, underChaincodePolicy)
		add("a collection's policy", p.code, underCollectionPolicy)
		add("a channel's policy", p.inConfiguration, underChannelPolicy)
	}
	return inputs
}
