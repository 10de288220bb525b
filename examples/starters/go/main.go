// An asset's owner can transfer it, and so can a user of Org1MSP with the attribute role=notary.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/hyperledger/fabric-contract-api-go/v2/contractapi"
)

type Context = contractapi.TransactionContextInterface

type Assets struct{ contractapi.Contract }

type Asset struct {
	ID    string `json:"id"`
	Owner string `json:"owner"`
}

const notaryMSP = "Org1MSP"

// Each organisation's CA can issue any name and any attribute, so both count only together with the MSP id.
func caller(ctx Context) (string, error) {
	mspID, err := ctx.GetClientIdentity().GetMSPID()
	if err != nil {
		return "", err
	}
	certificate, err := ctx.GetClientIdentity().GetX509Certificate()
	if err != nil || certificate == nil {
		return "", errors.New("the caller has no certificate")
	}
	return mspID + "/" + certificate.Subject.CommonName, nil
}

func isNotary(ctx Context) bool {
	mspID, err := ctx.GetClientIdentity().GetMSPID()
	return err == nil && mspID == notaryMSP && ctx.GetClientIdentity().AssertAttributeValue("role", "notary") == nil
}

func read(ctx Context, id string) (asset Asset, err error) {
	value, err := ctx.GetStub().GetState(id)
	if err != nil {
		return asset, err
	}
	if len(value) == 0 {
		return asset, fmt.Errorf("there is no %s", id)
	}
	err = json.Unmarshal(value, &asset)
	return asset, err
}

func write(ctx Context, asset Asset, event string) error {
	value, err := json.Marshal(asset)
	if err != nil {
		return err
	}
	if err := ctx.GetStub().PutState(asset.ID, value); err != nil {
		return err
	}
	return ctx.GetStub().SetEvent(event, value)
}

func (*Assets) Create(ctx Context, id string) error {
	value, err := ctx.GetStub().GetState(id)
	if err != nil {
		return err
	}
	if len(value) > 0 {
		return fmt.Errorf("%s exists already", id)
	}
	user, err := caller(ctx)
	if err != nil {
		return err
	}
	return write(ctx, Asset{ID: id, Owner: user}, "Created")
}

func (*Assets) Owner(ctx Context, id string) (string, error) {
	asset, err := read(ctx, id)
	return asset.Owner, err
}

func (*Assets) OwnedBy(ctx Context, owner string) ([]string, error) {
	query, err := json.Marshal(map[string]any{"selector": map[string]string{"owner": owner}})
	if err != nil {
		return nil, err
	}
	rows, err := ctx.GetStub().GetQueryResult(string(query))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	ids := []string{}
	for rows.HasNext() {
		row, err := rows.Next()
		if err != nil {
			return nil, err
		}
		ids = append(ids, row.Key)
	}
	return ids, nil
}

func (*Assets) Transfer(ctx Context, id, newOwner string) error {
	asset, err := read(ctx, id)
	if err != nil {
		return err
	}
	user, err := caller(ctx)
	if err != nil {
		return err
	}
	if asset.Owner != user && !isNotary(ctx) {
		return fmt.Errorf("%s does not own %s", user, id)
	}
	if mspID, name, _ := strings.Cut(newOwner, "/"); mspID == "" || name == "" {
		return errors.New("write the new owner with an MSP id, as in Org2MSP/bob")
	}
	asset.Owner = newOwner
	return write(ctx, asset, "Transferred")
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
