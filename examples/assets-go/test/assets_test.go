// Run `go test` in this folder, with grapevine in PATH.
package test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"grapevine.invalid/grapevinetest"
)

// The subtests share one network, and each begins with the same ledger.
func TestAssets(t *testing.T) {
	network := grapevinetest.Start(t, grapevinetest.Chaincode("assets", ".."))
	notary := network.User("notary", grapevinetest.Attr("role", "notary"))
	_, err := notary.Contract("assets").SubmitTransaction("Create", "bicycle", "alice")
	succeed(t, err)
	withBicycle := network.Snapshot()

	run := func(name string, test func(*testing.T, *grapevinetest.Network)) {
		t.Run(name, func(t *testing.T) {
			network := network.With(t)
			network.Revert(withBicycle)
			test(t, network)
		})
	}
	run("only a notary creates assets", testAccess)
	run("a transfer has a date and an event", testTransfer)
	run("two transfers in one block conflict", testConflict)
	run("the other organisation reads the price", testPrice)
}

func testAccess(t *testing.T, network *grapevinetest.Network) {
	_, err := network.User("eve").Contract("assets").SubmitTransaction("Create", "boat", "eve")
	contains(t, grapevinetest.Message(err), "only a notary")
}

func testTransfer(t *testing.T, network *grapevinetest.Network) {
	network.SetTime(time.Date(2031, time.May, 1, 12, 0, 0, 0, time.UTC))
	defer network.SetTime(time.Time{})
	alice := network.User("alice")
	_, err := alice.Contract("assets").SubmitTransaction("Transfer", "bicycle", "bob")
	succeed(t, err)
	asset, err := alice.Contract("assets").EvaluateTransaction("Read", "bicycle")
	succeed(t, err)
	contains(t, string(asset), `{"owner":"bob","since":"2031-05-01"}`)

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	events, err := alice.Channel("mychannel").ChaincodeEvents(ctx, "assets", client.WithStartBlock(0))
	succeed(t, err)
	contains(t, (<-events).EventName, "Transferred")
}

func testConflict(t *testing.T, network *grapevinetest.Network) {
	contract := network.User("alice").Contract("assets")
	network.Hold()
	defer network.Release()
	_, _, err := contract.SubmitAsync("Transfer", client.WithArguments("bicycle", "bob"))
	succeed(t, err)
	_, second, err := contract.SubmitAsync("Transfer", client.WithArguments("bicycle", "carol"))
	succeed(t, err)
	blocks := network.Cut()
	status, err := second.Status()
	succeed(t, err)
	if status.Code != peer.TxValidationCode_MVCC_READ_CONFLICT || blocks[0].Transactions != 2 {
		t.Errorf("the second transfer is %v in the blocks %+v", status.Code, blocks)
	}
}

func testPrice(t *testing.T, network *grapevinetest.Network) {
	secret := client.WithTransient(map[string][]byte{"price": []byte("250")})
	_, err := network.User("alice").Contract("assets").Submit("SetPrice", client.WithArguments("bicycle"), secret)
	succeed(t, err)
	price, err := network.User("bob", grapevinetest.Org("Org2")).Contract("assets").EvaluateTransaction("ReadPrice", "bicycle")
	succeed(t, err)
	contains(t, string(price), "250")
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(grapevinetest.Message(err))
	}
}

func contains(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}
