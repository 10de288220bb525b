// The functions Create and Transfer of examples/assets as a chaincode in Go, for compare.sh.
package main

import (
	"encoding/json"
	"errors"
	"log"

	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
)

type asset struct {
	ID    string `json:"id"`
	Owner string `json:"owner"`
}

type assets struct{}

func (assets) Init(shim.ChaincodeStubInterface) *peer.Response { return shim.Success(nil) }

func (assets) Invoke(stub shim.ChaincodeStubInterface) *peer.Response {
	function, arguments := stub.GetFunctionAndParameters()
	if (function != "Create" && function != "Transfer") || len(arguments) != 2 {
		return shim.Error("call Create ID OWNER or Transfer ID OWNER")
	}
	earlier, err := store(stub, asset{ID: arguments[0], Owner: arguments[1]}, function == "Transfer")
	if err != nil {
		return shim.Error(err.Error())
	}
	return shim.Success([]byte(earlier.Owner))
}

// store writes an asset and returns the one that it replaces.
func store(stub shim.ChaincodeStubInterface, next asset, isTransfer bool) (earlier asset, err error) {
	stored, err := stub.GetState(next.ID)
	if err != nil {
		return earlier, err
	}
	if isTransfer {
		if err := errors.Join(json.Unmarshal(stored, &earlier), stub.SetEvent("Transferred", []byte(next.ID))); err != nil {
			return earlier, err
		}
	} else if stored != nil {
		return earlier, errors.New("the asset exists already")
	}
	value, err := json.Marshal(next)
	if err != nil {
		return earlier, err
	}
	return earlier, stub.PutState(next.ID, value)
}

func main() { log.Fatal(shim.Start(assets{})) }
