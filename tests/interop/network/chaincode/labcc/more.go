package main

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"time"

	"github.com/hyperledger/fabric-chaincode-go/shim"
	"github.com/hyperledger/fabric/common/policydsl"
	"github.com/hyperledger/fabric/protoutil"
)

// What goes beyond single keys. COUNT 0: all.
var more = map[string]struct {
	arguments int
	run       func(shim.ChaincodeStubInterface, []string) ([]byte, error)
}{
	"rows":    {3, rows},    // rows FROM TO COUNT: reads that many rows of a range; their number and a digest
	"page":    {4, page},    // page FROM TO SIZE BOOKMARK: their number, a digest, and the next bookmark
	"history": {1, history}, // history KEY: every value that it had, newest first
	"setpol":  {2, setpol},  // setpol KEY POLICY: a key-level policy, as AND('Org1MSP.peer','Org2MSP.peer')
	"call":    {2, call},    // call CHAINCODE ARGUMENT...: what another chaincode answers
	"pause":   {1, pause},   // pause DURATION: answers after as long, as 5s
	"batch":   {2, batch},   // batch PREFIX COUNT: writes and reads keys in batches, if peer and shim can (3.1)
	"find":    {1, find},    // find QUERY: the number of rows of a rich query, and a digest
	"pages":   {2, pages},   // pages QUERY SIZE: that number and a digest for each page
	"findpvt": {2, findpvt}, // findpvt COLLECTION QUERY
	"rowspvt": {3, rowspvt}, // rowspvt COLLECTION FROM TO
}

func further(s shim.ChaincodeStubInterface, name string, a []string) ([]byte, error) {
	f, known := more[name]
	if !known {
		return nil, fmt.Errorf("unknown function %q", name)
	}
	if len(a) < f.arguments {
		return nil, fmt.Errorf("%s needs %d arguments, got %d", name, f.arguments, len(a))
	}
	return f.run(s, a)
}

func rows(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	limit, err := strconv.Atoi(a[2])
	if err != nil {
		return nil, err
	}
	found, err := s.GetStateByRange(a[0], a[1])
	if err != nil {
		return nil, err
	}
	defer found.Close()
	return digest(found, limit)
}

func page(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	size, err := strconv.Atoi(a[2])
	if err != nil {
		return nil, err
	}
	found, next, err := s.GetStateByRangeWithPagination(a[0], a[1], int32(size), a[3])
	if err != nil {
		return nil, err
	}
	defer found.Close()
	out, err := digest(found, 0)
	return append(out, fmt.Sprintf(", %d fetched, next %q", next.FetchedRecordsCount, next.Bookmark)...), err
}

func digest(found shim.StateQueryIteratorInterface, limit int) ([]byte, error) {
	sum, n := sha256.New(), 0
	for ; (limit == 0 || n < limit) && found.HasNext(); n++ {
		row, err := found.Next()
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(sum, "%q %q\n", row.Key, row.Value)
	}
	return []byte(fmt.Sprintf("%d rows %x", n, sum.Sum(nil)[:8])), nil
}

func history(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	found, err := s.GetHistoryForKey(a[0])
	if err != nil {
		return nil, err
	}
	defer found.Close()
	var out []byte
	for found.HasNext() {
		change, err := found.Next()
		if err != nil {
			return nil, err
		}
		out = append(out, fmt.Sprintf("%s %d.%09d %t %q; ", change.TxId, change.Timestamp.Seconds, change.Timestamp.Nanos, change.IsDelete, change.Value)...)
	}
	return out, nil
}

func setpol(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	policy, err := policydsl.FromString(a[1])
	if err != nil {
		return nil, err
	}
	return nil, s.SetStateValidationParameter(a[0], protoutil.MarshalOrPanic(policy))
}

func call(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	var arguments [][]byte
	for _, argument := range a[1:] {
		arguments = append(arguments, []byte(argument))
	}
	answer := s.InvokeChaincode(a[0], arguments, "")
	return []byte(fmt.Sprintf("%d %s %s", answer.Status, answer.Message, answer.Payload)), nil
}

func pause(_ shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	long, err := time.ParseDuration(a[0])
	if err == nil {
		<-time.After(long)
	}
	return nil, err
}

// Shims before 3.1 know no batches: with them these are single requests.
func batch(s shim.ChaincodeStubInterface, a []string) ([]byte, error) {
	count, err := strconv.Atoi(a[1])
	if err != nil {
		return nil, err
	}
	var keys []string
	for i := 0; i < count; i++ {
		keys = append(keys, fmt.Sprintf("%s-%04d", a[0], i))
	}
	writer, batches := s.(interface {
		StartWriteBatch()
		FinishWriteBatch() error
		GetMultipleStates(...string) ([][]byte, error)
	})
	there := 0
	if batches {
		values, err := writer.GetMultipleStates(keys...)
		if err != nil {
			return nil, err
		}
		for _, value := range values {
			if len(value) > 0 {
				there++
			}
		}
		writer.StartWriteBatch()
	}
	for _, key := range keys {
		if err := s.PutState(key, []byte(key)); err != nil {
			return nil, err
		}
	}
	if batches {
		err = writer.FinishWriteBatch()
	}
	return []byte(fmt.Sprintf("%d keys, %d of them there before", count, there)), err
}
