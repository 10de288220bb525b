package main

import (
	"strings"
	"testing"

	"grapevine.invalid/grapevinetest"
)

// The test starts a network of its own, and gives each case the same ledger.
func TestTransfer(t *testing.T) {
	network := grapevinetest.Start(t, grapevinetest.Chaincode("assets", "."), grapevinetest.CouchDB())
	alice := network.User("alice")
	if _, err := alice.Contract("assets").SubmitTransaction("Create", "bicycle"); err != nil {
		t.Fatal(grapevinetest.Message(err))
	}
	notary, org2 := grapevinetest.Attr("role", "notary"), grapevinetest.Org("Org2MSP")
	cases := []struct {
		name           string
		user           *grapevinetest.User
		owner, refusal string
	}{
		{"owner", alice, "Org2MSP/bob", ""},
		{"notary", network.User("nora", notary), "Org2MSP/bob", ""},
		{"another user", network.User("eve"), "Org1MSP/alice", "Org1MSP/eve does not own bicycle"},
		{"namesake", network.User("alice", org2), "Org1MSP/alice", "Org2MSP/alice does not own bicycle"},
		{"foreign notary", network.User("nora", notary, org2), "Org1MSP/alice", "Org2MSP/nora does not own bicycle"},
	}
	withBicycle := network.Snapshot()

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			network.With(t).Revert(withBicycle)
			contract := c.user.Contract("assets")
			_, err := contract.SubmitTransaction("Transfer", "bicycle", "Org2MSP/bob")
			if message := grapevinetest.Message(err); !strings.Contains(message, c.refusal) {
				t.Errorf("the error is %q, want %q", message, c.refusal)
			}
			if owner, err := contract.EvaluateTransaction("Owner", "bicycle"); string(owner) != c.owner {
				t.Errorf("the owner is %q (%v), want %q", owner, err, c.owner)
			}
			if ids, err := contract.EvaluateTransaction("OwnedBy", c.owner); string(ids) != `["bicycle"]` {
				t.Errorf("%s owns %s (%v), want the bicycle", c.owner, ids, err)
			}
		})
	}
}
