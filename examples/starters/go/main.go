// An asset's owner can transfer it, and so can a user with the attribute role=notary.
package main

import (
	"fmt"

	"github.com/hyperledger/fabric-contract-api-go/v2/contractapi"
)

type Context = contractapi.TransactionContextInterface

type Assets struct{ contractapi.Contract }

func caller(ctx Context) string {
	certificate, _ := ctx.GetClientIdentity().GetX509Certificate()
	return certificate.Subject.CommonName
}

func (*Assets) Owner(ctx Context, id string) (string, error) {
	owner, err := ctx.GetStub().GetState(id)
	return string(owner), err
}

func (a *Assets) Create(ctx Context, id string) error {
	owner, err := a.Owner(ctx, id)
	if err != nil {
		return err
	}
	if owner != "" {
		return fmt.Errorf("%s exists already", id)
	}
	return ctx.GetStub().PutState(id, []byte(caller(ctx)))
}

func (a *Assets) Transfer(ctx Context, id, newOwner string) error {
	owner, err := a.Owner(ctx, id)
	if err != nil {
		return err
	}
	isNotary := ctx.GetClientIdentity().AssertAttributeValue("role", "notary") == nil
	if owner == "" || (owner != caller(ctx) && !isNotary) {
		return fmt.Errorf("%s does not own %s", caller(ctx), id)
	}
	return ctx.GetStub().PutState(id, []byte(newOwner))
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
