// A chaincode with one function for each mistake that `grapevine dev --check` finds.
// check_test.sh adds the go.mod of tests/dev/faulty/go.
package main

import (
	"crypto/rand"
	"fmt"
	"log"
	"time"

	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
)

type unsteady struct {
	calls int
	rates *struct{ euro int }
}

func (*unsteady) Init(shim.ChaincodeStubInterface) *peer.Response { return shim.Success(nil) }

func (u *unsteady) Invoke(stub shim.ChaincodeStubInterface) *peer.Response {
	if err := u.execute(stub); err != nil {
		return shim.Error(err.Error())
	}
	return shim.Success(nil)
}

func (u *unsteady) execute(stub shim.ChaincodeStubInterface) error {
	function, arguments := stub.GetFunctionAndParameters()
	put := func(key string, value interface{}) error { return stub.PutState(key, []byte(fmt.Sprint(value))) }
	timestamp, err := stub.GetTxTimestamp()
	if err != nil {
		return err
	}
	submitted := time.Unix(timestamp.Seconds, 0)
	switch function {
	case "Stamp": // This one is deterministic.
		if _, err := stub.GetState(arguments[0]); err != nil {
			return err
		}
		return put(arguments[0], submitted.UTC())
	case "Year":
		return put("year", time.Now().UTC().Year())
	case "YearInKey":
		_, err := stub.GetState(fmt.Sprint("total-", time.Now().UTC().Year()))
		return err
	case "LocalDay":
		return put("day", submitted.Day())
	case "Random":
		ticket := make([]byte, 16)
		if _, err := rand.Read(ticket); err != nil {
			return err
		}
		return put("ticket", fmt.Sprintf("%x", ticket))
	case "Count":
		u.calls++
		u.rates = &struct{ euro int }{2}
		return put("calls", u.calls)
	case "UseRates": // A new process panics here.
		return put("price", u.rates.euro)
	case "Search":
		rows, err := stub.GetQueryResult(`{"selector":{"owner":"Tom"}}`)
		if err != nil {
			return err
		}
		defer rows.Close()
		return put("searched", "yes")
	}
	return fmt.Errorf("there is no function %s", function)
}

func main() {
	if err := shim.Start(&unsteady{}); err != nil {
		log.Fatal(err)
	}
}
