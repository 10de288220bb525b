package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
)

// The chaincode's functions take a collection first, which is empty for public accounts. chaincode.js has the same ones.
type chaincode struct{}

const auditDelay = time.Second

func serveChaincode(packageID, address string) error {
	server := shim.ChaincodeServer{CCID: packageID, Address: address, CC: chaincode{}, TLSProps: shim.TLSProperties{Disabled: true}}
	return server.Start()
}

func (chaincode) Init(shim.ChaincodeStubInterface) *peer.Response { return shim.Success(nil) }

func (chaincode) Invoke(stub shim.ChaincodeStubInterface) *peer.Response {
	function, arguments := stub.GetFunctionAndParameters()
	answer, err := accounts{stub, arguments[0]}.execute(function, arguments[1:])
	if err != nil {
		return shim.Error(err.Error())
	}
	return shim.Success(answer)
}

type accounts struct {
	stub       shim.ChaincodeStubInterface
	collection string
}

func (a accounts) execute(function string, arguments []string) (answer []byte, err error) {
	switch function {
	case "open":
		for _, name := range arguments {
			err = errors.Join(err, a.put(name, 0), accounts{a.stub, ""}.put(name, 0))
		}
		return nil, err
	case "list", "offers":
		return a.list()
	case "read":
		return a.get(arguments[0])
	case "note":
		return nil, a.put(arguments[0], 0)
	case "transfer":
		amount, err := strconv.Atoi(arguments[2])
		return nil, errors.Join(err, a.add(arguments[0], -amount), a.add(arguments[1], amount), a.stub.SetEvent(function, nil))
	case "offer":
		amount, err := strconv.Atoi(arguments[2])
		if arguments[1] != "" {
			err = errors.Join(err, a.put(arguments[1], amount))
		}
		return nil, errors.Join(err, a.put(arguments[0], amount))
	case "purge":
		return nil, a.stub.PurgePrivateData(a.collection, arguments[0])
	case "audit":
		// This function is slow, and panics if a read fails, as some of Fabric's samples do.
		pause(auditDelay)
		if answer, err = a.get(arguments[0]); err != nil {
			panic(err)
		}
		return answer, nil
	}
	return nil, fmt.Errorf("there is no function %q", function)
}

func (a accounts) get(name string) ([]byte, error) {
	if a.collection == "" {
		return a.stub.GetState(name)
	}
	return a.stub.GetPrivateData(a.collection, name)
}

func (a accounts) put(name string, balance int) error {
	if a.collection == "" {
		return a.stub.PutState(name, []byte(strconv.Itoa(balance)))
	}
	return a.stub.PutPrivateData(a.collection, name, []byte(strconv.Itoa(balance)))
}

func (a accounts) add(name string, amount int) error {
	stored, err := a.get(name)
	if err != nil {
		return err
	}
	balance, err := strconv.Atoi(string(stored))
	if err != nil {
		return err
	}
	return a.put(name, balance+amount)
}

func (a accounts) list() (answer []byte, err error) {
	var rows shim.StateQueryIteratorInterface
	if a.collection == "" {
		rows, err = a.stub.GetStateByRange("", "")
	} else {
		rows, err = a.stub.GetPrivateDataByRange(a.collection, "", "")
	}
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var entries []string
	for rows.HasNext() {
		row, err := rows.Next()
		if err != nil {
			return nil, err
		}
		entries = append(entries, row.Key+"="+string(row.Value))
	}
	return []byte(strings.Join(entries, " ")), nil
}
