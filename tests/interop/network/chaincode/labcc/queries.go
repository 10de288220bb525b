package main

import (
	"strconv"

	"github.com/hyperledger/fabric-chaincode-go/shim"
)

func digestAll(found shim.StateQueryIteratorInterface, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer found.Close()
	return digest(found, 0)
}

func find(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	return digestAll(s.GetQueryResult(a[0]))
}

func findpvt(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	return digestAll(s.GetPrivateDataQueryResult(a[0], a[1]))
}

func rowspvt(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	return digestAll(s.GetPrivateDataByRange(a[0], a[1], a[2]))
}

func pages(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	size, err := strconv.Atoi(a[1])
	if err != nil {
		return nil, err
	}
	var out []byte
	for bookmark := ""; ; {
		found, next, err := s.GetQueryResultWithPagination(a[0], int32(size), bookmark)
		sum, err := digestAll(found, err)
		if err != nil {
			return nil, err
		}
		out = append(append(out, sum...), ';')
		if int(next.FetchedRecordsCount) < size {
			return out, nil
		}
		bookmark = next.Bookmark
	}
}
