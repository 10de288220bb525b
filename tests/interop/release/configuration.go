// Changes the channel's configuration. Inputs that need an organisation of their own make it the channel's one guest.
package main

import (
	"slices"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	"github.com/hyperledger/fabric-protos-go-apiv2/orderer"
	"google.golang.org/protobuf/proto"
)

// The recorded Idemix member has this MSP id.
const guestMSP = "Org3MSP"

func configIn(block *common.Block) *common.Config {
	payload := decode[common.Payload](decode[common.Envelope](block.Data.Data[0]).Payload)
	return decode[common.ConfigEnvelope](payload.Data).Config
}

// Orders a configuration block. The function `change` edits the channel's group, and raises the versions of what it changes.
func (n *network) update(change func(*common.ConfigGroup)) outcome {
	if n.failure != nil {
		return outcome{fabric: "not sent", grapevine: "not sent"}
	}
	changed := proto.CloneOf(n.config.ChannelGroup)
	change(changed)
	update := &common.ConfigUpdateEnvelope{
		ConfigUpdate: encode(&common.ConfigUpdate{ChannelId: *channel, ReadSet: n.config.ChannelGroup, WriteSet: changed})}
	for _, admin := range n.admins {
		header := encode(newSignatureHeader(admin))
		update.Signatures = append(update.Signatures,
			&common.ConfigSignature{SignatureHeader: header, Signature: admin.sign(slices.Concat(header, update.ConfigUpdate))})
	}
	if !n.broadcast(message(common.HeaderType_CONFIG_UPDATE, n.admins[0], encode(update))) {
		return outcome{fabric: refused, grapevine: refused}
	}
	got, block := n.compareNext(1)
	if block != nil {
		n.config = configIn(block)
	}
	return got
}

func replaceValue(value *common.ConfigValue, content proto.Message) {
	value.Version++
	value.Value = encode(content)
}

func (n *network) cutBlocksByCount() outcome {
	return n.update(func(root *common.ConfigGroup) {
		values := root.Groups["Orderer"].Values
		size := decode[orderer.BatchSize](values["BatchSize"].Value)
		size.MaxMessageCount = blockSize
		replaceValue(values["BatchSize"], size)
		replaceValue(values["BatchTimeout"], &orderer.BatchTimeout{Timeout: "1h"})
	})
}

func configPolicy(policy *common.SignaturePolicyEnvelope) *common.ConfigPolicy {
	return &common.ConfigPolicy{ModPolicy: "Admins",
		Policy: &common.Policy{Type: int32(common.Policy_SIGNATURE), Value: encode(policy)}}
}

// Returns a guest's group. Org1 administers it and endorses for it, so the channel's majorities need no key of the guest.
func guestGroup(definition *msp.MSPConfig) *common.ConfigGroup {
	members := configPolicy(anyOf(role(guestMSP, memberRole)))
	return &common.ConfigGroup{
		ModPolicy: "Admins",
		Values:    map[string]*common.ConfigValue{"MSP": {ModPolicy: "Admins", Value: encode(definition)}},
		Policies: map[string]*common.ConfigPolicy{"Readers": members, "Writers": members,
			"Admins":      configPolicy(anyOf(role(org1, msp.MSPRole_ADMIN))),
			"Endorsement": configPolicy(anyOf(role(org1, peerRole)))},
	}
}

// Puts the group in the place of the last guest's. It gets a new name, so that its versions begin at 0.
func (n *network) admitGuest(group *common.ConfigGroup) outcome {
	name := n.newName()
	got := n.update(func(root *common.ConfigGroup) {
		application := root.Groups["Application"]
		application.Version++
		delete(application.Groups, n.guest)
		application.Groups[name] = group
	})
	if got.fabric != refused {
		n.guest = name
	}
	return got
}

// Changes the MSP of the present guest.
func (n *network) redefineGuest(definition *msp.MSPConfig) outcome {
	return n.update(func(root *common.ConfigGroup) {
		replaceValue(root.Groups["Application"].Groups[n.guest].Values["MSP"], definition)
	})
}
