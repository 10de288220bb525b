package main

import (
	"strings"
	"testing"

	"grapevine.invalid/grapevinetest"
)

// The test starts a network of its own, and gives each case the same ledger.
func TestTransfer(t *testing.T) {
	network := grapevinetest.Start(t, grapevinetest.Chaincode("assets", "."))
	alice := network.User("alice")
	if _, err := alice.Contract("assets").SubmitTransaction("Create", "bicycle"); err != nil {
		t.Fatal(grapevinetest.Message(err))
	}
	cases := []struct {
		user           *grapevinetest.User
		owner, refusal string
	}{
		{alice, "bob", ""},
		{network.User("eve"), "alice", "eve does not own bicycle"},
		{network.User("nora", grapevinetest.Attr("role", "notary")), "bob", ""},
	}
	withBicycle := network.Snapshot()

	for _, c := range cases {
		t.Run(c.user.Name, func(t *testing.T) {
			network.With(t).Revert(withBicycle)
			contract := c.user.Contract("assets")
			_, err := contract.SubmitTransaction("Transfer", "bicycle", "bob")
			if message := grapevinetest.Message(err); !strings.Contains(message, c.refusal) {
				t.Errorf("the error is %q, want %q", message, c.refusal)
			}
			if owner, err := contract.EvaluateTransaction("Owner", "bicycle"); string(owner) != c.owner {
				t.Errorf("the owner is %q (%v), want %q", owner, err, c.owner)
			}
		})
	}
}
