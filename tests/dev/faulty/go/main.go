// A chaincode with one mistake in each function. node/index.js has the same functions.
package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
)

type faulty struct{}

var count int

// Each call of Get lets the goroutine that Forget has left behind go on.
var released = make(chan struct{}, 1)

func random() string {
	bytes := make([]byte, 16)
	rand.Read(bytes)
	return fmt.Sprintf("%x", bytes)
}

func run(stub shim.ChaincodeStubInterface, function string, args []string) ([]byte, error) {
	switch function {
	case "Put":
		return nil, stub.PutState(args[0], []byte(args[1]))
	case "Get":
		select {
		case <-released:
		default:
		}
		return stub.GetState(args[0])
	case "Refuse":
		stub.GetState(args[0])
		return nil, errors.New("the price is too low")
	case "Clock":
		return nil, stub.PutState("stamp", fmt.Appendf(nil, `{"at":%d}`, time.Now().UnixMicro()))
	case "RandomKey":
		key, _ := stub.CreateCompositeKey("order", []string{random()})
		return nil, stub.PutState(key, []byte("new"))
	case "RandomEvent":
		return nil, stub.SetEvent("drawn", []byte(random()))
	case "Count":
		count++
		return fmt.Append(nil, count), nil
	case "Forget":
		released <- struct{}{}
		go func() {
			released <- struct{}{}
			stub.GetState("a")
		}()
		return nil, nil
	case "Search":
		if _, err := stub.GetQueryResult(`{"selector":{}}`); err != nil {
			return nil, errors.New("no luck")
		}
		return nil, nil
	case "Secret":
		return nil, stub.PutPrivateData("prices", "a", []byte("1"))
	case "Spin":
		log.Print("spinning")
		for {
		}
	}
	return nil, errors.New("no such function")
}

func (faulty) Init(shim.ChaincodeStubInterface) *peer.Response { return shim.Success(nil) }

func (faulty) Invoke(stub shim.ChaincodeStubInterface) *peer.Response {
	function, args := stub.GetFunctionAndParameters()
	payload, err := run(stub, function, args)
	if err != nil {
		return shim.Error(err.Error())
	}
	return shim.Success(payload)
}

func main() { log.Fatal(shim.Start(faulty{})) }
