// A small chaincode: assets have owners, and prices that only the organisations' peers know.
package main

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/hyperledger/fabric-contract-api-go/v2/contractapi"
)

type Context = contractapi.TransactionContextInterface

type Asset struct {
	Owner string `json:"owner"`
	Since string `json:"since"`
}

type Assets struct{ contractapi.Contract }

// Create is for users whose certificate has the attribute role=notary.
func (*Assets) Create(ctx Context, id, owner string) error {
	if ctx.GetClientIdentity().AssertAttributeValue("role", "notary") != nil {
		return fmt.Errorf("only a notary creates assets")
	}
	stored, err := ctx.GetStub().GetState(id)
	if err != nil {
		return err
	}
	if stored != nil {
		return fmt.Errorf("the asset %s exists already", id)
	}
	return give(ctx, id, owner)
}

func (*Assets) Read(ctx Context, id string) (*Asset, error) {
	stored, err := ctx.GetStub().GetState(id)
	if err != nil {
		return nil, err
	}
	if stored == nil {
		return nil, fmt.Errorf("there is no asset %s", id)
	}
	asset := &Asset{}
	return asset, json.Unmarshal(stored, asset)
}

func (a *Assets) Transfer(ctx Context, id, owner string) error {
	if _, err := a.Read(ctx, id); err != nil {
		return err
	}
	if err := give(ctx, id, owner); err != nil {
		return err
	}
	return ctx.GetStub().SetEvent("Transferred", []byte(id))
}

// SetPrice takes the price as transient data, so that it is in no block.
func (*Assets) SetPrice(ctx Context, id string) error {
	transient, err := ctx.GetStub().GetTransient()
	if err != nil {
		return err
	}
	return ctx.GetStub().PutPrivateData("prices", id, transient["price"])
}

func (*Assets) ReadPrice(ctx Context, id string) (string, error) {
	price, err := ctx.GetStub().GetPrivateData("prices", id)
	return string(price), err
}

func give(ctx Context, id, owner string) error {
	timestamp, err := ctx.GetStub().GetTxTimestamp()
	if err != nil {
		return err
	}
	asset, err := json.Marshal(Asset{Owner: owner, Since: timestamp.AsTime().Format(time.DateOnly)})
	if err != nil {
		return err
	}
	return ctx.GetStub().PutState(id, asset)
}

func main() {
	chaincode, err := contractapi.NewChaincode(&Assets{})
	if err == nil {
		err = chaincode.Start()
	}
	if err != nil {
		panic(err)
	}
}
