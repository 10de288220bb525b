package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
)

const (
	accounts       = 1000
	openingBalance = 1000
)

type bank struct{}

func serveChaincode(packageID, address string) error {
	server := shim.ChaincodeServer{CCID: packageID, Address: address, CC: bank{}, TLSProps: shim.TLSProperties{Disabled: true}}
	return server.Start()
}

func (bank) Init(shim.ChaincodeStubInterface) *peer.Response { return shim.Success(nil) }

// Invoke sets an event with the function and its arguments, so that the chain shows what each peer must hold.
func (bank) Invoke(stub shim.ChaincodeStubInterface) *peer.Response {
	function, arguments := stub.GetFunctionAndParameters()
	answer, err := execute(stub, function, arguments)
	if err == nil {
		err = stub.SetEvent(function, []byte(strings.Join(arguments, " ")))
	}
	if err != nil {
		return shim.Error(err.Error())
	}
	return shim.Success([]byte(answer))
}

func execute(stub shim.ChaincodeStubInterface, function string, arguments []string) (string, error) {
	switch {
	case function == "open":
		return "", openAccounts(stub)
	case function == "total":
		return sumAccounts(stub)
	case function == "transfer" && len(arguments) == 3:
		amount, err := strconv.Atoi(arguments[2])
		return "", errors.Join(err, deposit(stub, arguments[0], -amount), deposit(stub, arguments[1], amount))
	case function == "keep" && len(arguments) == 2:
		transient, err := stub.GetTransient()
		return "", errors.Join(err, stub.PutPrivateData(arguments[0], arguments[1], transient["value"]))
	case function == "purge" && len(arguments) == 2:
		return "", stub.PurgePrivateData(arguments[0], arguments[1])
	case function == "list" && len(arguments) == 3:
		return listSecrets(stub, arguments[0], arguments[1], arguments[2])
	}
	return "", fmt.Errorf("there is no function %q with %d arguments", function, len(arguments))
}

func account(number int) string { return fmt.Sprintf("account%04d", number) }

func openAccounts(stub shim.ChaincodeStubInterface) error {
	for number := range accounts {
		if err := stub.PutState(account(number), []byte(strconv.Itoa(openingBalance))); err != nil {
			return err
		}
	}
	return nil
}

func deposit(stub shim.ChaincodeStubInterface, key string, amount int) error {
	stored, err := stub.GetState(key)
	if err != nil {
		return err
	}
	balance, err := strconv.Atoi(string(stored))
	if err != nil {
		return err
	}
	return stub.PutState(key, []byte(strconv.Itoa(balance+amount)))
}

func sumAccounts(stub shim.ChaincodeStubInterface) (string, error) {
	rows, err := stub.GetStateByRange("", "")
	if err != nil {
		return "", err
	}
	defer rows.Close()
	total := 0
	for rows.HasNext() {
		row, err := rows.Next()
		if err != nil {
			return "", err
		}
		balance, err := strconv.Atoi(string(row.Value))
		if err != nil {
			return "", err
		}
		total += balance
	}
	return strconv.Itoa(total), nil
}

// listSecrets returns an entry for each private key of a range, with spaces between them.
func listSecrets(stub shim.ChaincodeStubInterface, collection, first, end string) (string, error) {
	rows, err := stub.GetPrivateDataByRange(collection, first, end)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	var entries []string
	for rows.HasNext() {
		row, err := rows.Next()
		if err != nil {
			return "", err
		}
		entries = append(entries, listEntry(row.Key, row.Value))
	}
	return strings.Join(entries, " "), nil
}

func listEntry(key string, value []byte) string {
	return fmt.Sprintf("%s=%.8x", key, sha256.Sum256(value))
}
