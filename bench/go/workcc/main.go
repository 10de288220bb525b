// A chaincode service with the operations of ordinary applications, for the benchmarks. It takes the place of labcc.
// usage: workcc PACKAGE_ID LISTEN_ADDRESS
package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/hyperledger/fabric-chaincode-go/shim"
	pb "github.com/hyperledger/fabric-protos-go/peer"
)

type cc struct{}

func (cc) Init(shim.ChaincodeStubInterface) pb.Response { return shim.Success(nil) }

func number(text string) int { n, _ := strconv.Atoi(text); return n }

// Keys are spread like hashes, as the ids of applications are.
func key(i int) string { return fmt.Sprintf("a%08x", uint32(i)*2654435761) }

// Entries follow one another, as those of a queue do.
func entry(i int) string { return fmt.Sprintf("q%09d", i) }

// forEach calls do for COUNT numbers from FIRST on.
func forEach(a []string, do func(int) error) (string, error) {
	for i := number(a[0]); i < number(a[0])+number(a[1]); i++ {
		if err := do(i); err != nil {
			return "", err
		}
	}
	return "", nil
}

func document(i, size int) []byte {
	pad := make([]byte, size/2)
	x := uint64(i)*0x9E3779B97F4A7C15 + 1
	for j := range pad {
		x = x*6364136223846793005 + 1442695040888963407
		pad[j] = byte(x >> 56)
	}
	return []byte(fmt.Sprintf(`{"id":%d,"note":"%x","owner":"o%d","type":"asset"}`, i, pad, i/20))
}

func count(it shim.StateQueryIteratorInterface, err error, most int) (string, error) {
	if err != nil {
		return "", err
	}
	defer it.Close()
	n := 0
	for ; n < most && it.HasNext(); n++ {
		if _, err := it.Next(); err != nil {
			return "", err
		}
	}
	return strconv.Itoa(n), nil
}

// expect fails unless the query finds exactly so many keys.
func expect(it shim.StateQueryIteratorInterface, err error, keys string) (string, error) {
	found, err := count(it, err, 1<<30)
	if err == nil && found != keys {
		err = fmt.Errorf("%s keys, not %s", found, keys)
	}
	return found, err
}

func run(s shim.ChaincodeStubInterface, function string, a []string) (string, error) {
	switch function {
	case "nop":
		return "", nil
	case "put": // KEY VALUE
		return "", s.PutState(a[0], []byte(a[1]))
	case "putsize": // KEY BYTES
		return "", s.PutState(a[0], []byte(strings.Repeat("x", number(a[1]))))
	case "create": // FIRST COUNT BYTES
		for i := number(a[0]); i < number(a[0])+number(a[1]); i++ {
			if err := s.PutState(key(i), document(i, number(a[2]))); err != nil {
				return "", err
			}
		}
		return "", nil
	case "read", "update": // FIRST COUNT; update writes what it has read
		for i := number(a[0]); i < number(a[0])+number(a[1]); i++ {
			value, err := s.GetState(key(i))
			if err == nil && value == nil {
				err = fmt.Errorf("no asset %d", i)
			}
			if err == nil && function == "update" {
				err = s.PutState(key(i), value)
			}
			if err != nil {
				return "", err
			}
		}
		return "", nil
	case "range": // FIRST COUNT
		it, err := s.GetStateByRange(key(number(a[0])), "b")
		return count(it, err, number(a[1]))
	case "page": // FIRST COUNT
		it, _, err := s.GetStateByRangeWithPagination(key(number(a[0])), "b", int32(number(a[1])), "")
		return count(it, err, 1<<30)
	case "owner": // FIRST: a rich query that finds 20 assets
		it, err := s.GetQueryResult(fmt.Sprintf(`{"selector":{"owner":"o%d"}}`, number(a[0])/20))
		return expect(it, err, "20")
	case "history": // FIRST
		it, err := s.GetHistoryForKey(key(number(a[0])))
		if err != nil {
			return "", err
		}
		defer it.Close()
		n := 0
		for ; it.HasNext(); n++ {
			if _, err := it.Next(); err != nil {
				return "", err
			}
		}
		return strconv.Itoa(n), nil
	case "private": // FIRST COUNT BYTES
		return "", s.PutPrivateData("colpush", key(number(a[0])), document(number(a[0]), number(a[2])))
	case "privates": // FIRST COUNT BYTES
		return forEach(a, func(i int) error { return s.PutPrivateData("colpush", entry(i), document(i, number(a[2]))) })
	case "privateread": // FIRST COUNT
		return forEach(a, func(i int) error {
			value, err := s.GetPrivateData("colpush", entry(i))
			if err == nil && value == nil {
				err = fmt.Errorf("no entry %d", i)
			}
			return err
		})
	case "privaterange": // FIRST COUNT
		it, err := s.GetPrivateDataByRange("colpush", entry(number(a[0])), entry(number(a[0])+number(a[1])))
		return expect(it, err, a[1])
	case "entries": // FIRST COUNT
		it, err := s.GetStateByRange(entry(number(a[0])), entry(number(a[0])+number(a[1])))
		return expect(it, err, a[1])
	case "purge": // FIRST COUNT
		return forEach(a, func(i int) error { return s.PurgePrivateData("colpush", entry(i)) })
	case "enqueue": // FIRST COUNT BYTES
		return forEach(a, func(i int) error { return s.PutState(entry(i), document(i, number(a[2]))) })
	case "dequeue": // FIRST COUNT
		return forEach(a, func(i int) error { return s.DelState(entry(i)) })
	case "head", "headwrite": // the first entry of the queue; headwrite also writes, so that validation repeats the range
		it, err := s.GetStateByRange("q", "r")
		found, err := count(it, err, 1)
		if err == nil && function == "headwrite" {
			err = s.PutState("seen"+s.GetTxID(), []byte(found))
		}
		return found, err
	case "hot": // FIRST COUNT BYTES: one more version of one key
		return "", s.PutState("hot", document(number(a[0]), number(a[2])))
	case "hothistory": // FIRST COUNT: its newest versions
		it, err := s.GetHistoryForKey("hot")
		if err != nil {
			return "", err
		}
		defer it.Close()
		return forEach(a, func(int) error { _, err := it.Next(); return err })
	}
	return "", fmt.Errorf("unknown function %q", function)
}

func (cc) Invoke(s shim.ChaincodeStubInterface) pb.Response {
	function, arguments := s.GetFunctionAndParameters()
	out, err := run(s, function, append(arguments, "", "", ""))
	if err != nil {
		return shim.Error(err.Error())
	}
	return shim.Success([]byte(out))
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: workcc <package-id> <listen-address>")
		os.Exit(2)
	}
	server := &shim.ChaincodeServer{CCID: os.Args[1], Address: os.Args[2], CC: cc{}, TLSProps: shim.TLSProperties{Disabled: true}}
	fmt.Fprintln(os.Stderr, server.Start())
	os.Exit(1)
}
