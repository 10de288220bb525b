// A chaincode that needs nothing but Fabric's shim: "put KEY VALUE" and "get KEY".
package main

import (
	"log"

	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
)

type values struct{}

func (values) Init(shim.ChaincodeStubInterface) *peer.Response { return shim.Success(nil) }

func (values) Invoke(stub shim.ChaincodeStubInterface) *peer.Response {
	var value []byte
	var err error
	switch function, arguments := stub.GetFunctionAndParameters(); {
	case function == "put" && len(arguments) == 2:
		err = stub.PutState(arguments[0], []byte(arguments[1]))
	case function == "get" && len(arguments) == 1:
		value, err = stub.GetState(arguments[0])
	default:
		return shim.Error("call put KEY VALUE or get KEY")
	}
	if err != nil {
		return shim.Error(err.Error())
	}
	return shim.Success(value)
}

func main() { log.Fatal(shim.Start(values{})) }
