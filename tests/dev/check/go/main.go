// A chaincode with a function for each mistake that `grapevine dev --check` finds. With "Sound" before its name, a
// function does the same job without the mistake. check_test.sh adds the go.mod of tests/dev/faulty/go.
package main

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
)

const collection = "_implicit_org_Org1MSP"

var (
	calls  int
	cached string
	rates  *struct{ euro string }
	note   = filepath.Join(os.TempDir(), "note of the chaincode")
)

//go:embed tariff.txt
var tariff string

// The chaincode has its own web service, so that the test needs no other.
var service = must(net.Listen("tcp", "127.0.0.1:0"))

type call struct {
	shim.ChaincodeStubInterface
	isSound bool
	args    []string
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

type refusal struct{ error }

func check(err error) {
	if err != nil {
		panic(refusal{err})
	}
}

// choose returns the value of the faulty or of the sound function.
func choose[T any](c call, faulty, sound T) T {
	if c.isSound {
		return sound
	}
	return faulty
}

func (c call) get(key string) string     { return string(must(c.GetState(key))) }
func (c call) number(key string) int     { return must(strconv.Atoi("0" + c.get(key))) }
func (c call) put(key string, value any) { check(c.PutState(key, []byte(fmt.Sprint(value)))) }
func (c call) submitted() time.Time      { return must(c.GetTxTimestamp()).AsTime() }

func (c call) now() time.Time {
	if c.isSound {
		return c.submitted()
	}
	return time.Now().UTC()
}

func (c call) putNames(names []string) {
	if c.isSound {
		sort.Strings(names)
	}
	c.put("names", strings.Join(names, ","))
}

func count(rows shim.StateQueryIteratorInterface, err error) (n int) {
	check(err)
	for ; rows.HasNext(); n++ {
		must(rows.Next())
	}
	check(rows.Close())
	return n
}

// unsteady has the functions that are not deterministic.
func (c call) unsteady(function string) {
	switch function {
	case "Year":
		c.put("year", c.now().Year())
	case "YearInKey":
		c.get(fmt.Sprint("total-", c.now().Year()))
	case "Expiry":
		c.put("expired", c.now().After(c.submitted().AddDate(0, 1, 0)))
	case "Seeded":
		c.put("ticket", rand.New(rand.NewSource(c.now().UnixNano())).Int())
	case "LocalDay":
		c.put("day", choose(c, c.submitted().Local(), c.submitted()).Day())
	case "Random":
		if c.isSound {
			c.put("ticket", c.GetTxID())
		} else {
			c.put("ticket", rand.Int())
		}
	case "Pointer":
		c.put("call", choose(c, fmt.Sprintf("%p", &c), fmt.Sprint(c.args)))
	case "MapOfTwo", "MapOfThree":
		parties, names := map[string]bool{}, []string{}
		for _, name := range c.args {
			parties[name] = true
		}
		for name := range parties {
			names = append(names, name)
		}
		c.putNames(names)
	case "MapOfRanges":
		owners := slices.Collect(maps.Keys(map[string]bool{"ann": true, "bob": true}))
		for _, owner := range choose(c, owners, slices.Sorted(slices.Values(owners))) {
			c.put(owner, count(c.GetStateByPartialCompositeKey("owner", []string{owner})))
		}
	case "Variable":
		c.put("fee", choose(c, os.Getenv("FEE"), c.get("rate"))+"%")
	case "Host":
		c.put("by", choose(c, must(os.Hostname()), c.GetChannelID()))
	case "Peer":
		c.put("by", choose(c, must(shim.GetMSPID()), c.GetChannelID()))
	case "Guard": // Both are sound: one refuses other peers, and one writes private data only at its own.
		isOwn := must(shim.GetMSPID()) == "Org1MSP"
		if isOwn {
			check(c.PutPrivateData(collection, "guarded", []byte("yes")))
		} else if c.isSound {
			check(fmt.Errorf("the peer is not of the client's organisation"))
		}
	case "OwnPeer", "KnownPeer":
		if function == "KnownPeer" && !strings.HasPrefix(must(shim.GetMSPID()), "Org") {
			check(fmt.Errorf("the peer is unknown"))
		}
		c.put("own", must(shim.GetMSPID()) == "Org1MSP")
	case "File":
		text, _ := os.ReadFile(note)
		c.put("note", choose(c, string(text), c.get("rate"))+"%")
	}
}

// remembering has the functions that depend on what Prepare has left in the process.
func (c call) remembering(function string) (response string) {
	switch function {
	case "Prepare":
		if _, err := os.Stat("check.test.js"); err == nil {
			check(fmt.Errorf("the chaincode runs in the network's working folder"))
		}
		calls, cached, rates = 1, "2", &struct{ euro string }{"2"}
		check(os.WriteFile(note, []byte("2"), 0o600))
		c.put("rate", 2)
	case "Count":
		calls++
		c.put("calls", choose(c, calls, c.number("calls")+1))
	case "Cache":
		if cached == "" || c.isSound {
			cached = c.get("rate")
		}
		c.put("price", cached)
	case "UseRates": // A new process panics here.
		c.put("price", choose(c, rates, &struct{ euro string }{c.get("rate")}).euro)
	case "GetRate":
		return choose(c, cached, c.get("rate"))
	}
	return ""
}

// outside has the functions that use something outside the ledger, but get the same result this time.
func (c call) outside(function string) {
	switch function {
	case "Warranty":
		start := time.Now()
		c.put("covered", c.now().Before(c.submitted().AddDate(5, 0, 0)))
		log.Print("took ", time.Since(start))
	case "Draw":
		draw := choose(c, rand.Intn, rand.New(rand.NewSource(c.submitted().Unix())).Intn)
		c.put("winner", draw(1))
	case "Exchange":
		if c.isSound {
			c.put("euro", c.get("rate"))
			return
		}
		answer := must(http.Get("http://" + service.Addr().String()))
		c.put("euro", must(io.ReadAll(answer.Body)))
	case "Tariff":
		if c.isSound {
			c.put("vat", tariff)
			return
		}
		text, _ := os.ReadFile("tariff.txt")
		c.put("vat", text)
	}
}

// losing has the functions that are deterministic, but lose money, secrets or data.
func (c call) losing(function string) (response string) {
	secret := must(c.GetTransient())["terms"]
	switch function {
	case "Pay":
		c.put("purse", c.number("purse")+30)
		c.put("seen", c.number(choose(c, "purse", "rate")))
	case "Reveal":
		check(c.PutPrivateData(collection, "deal-4711", secret))
		return choose(c, string(secret), "deal-4711")
	case "Diagnose":
		record := fmt.Sprintf(`{"id":%q,"diagnosis":%q}`, c.args[0], choose(c, c.args[1], string(secret)))
		check(c.PutPrivateData(collection, c.args[0], []byte(record)))
	case "Hire":
		check(c.PutPrivateData(collection, "clerk", []byte(`{"id":3,"salary":74650}`)))
		return choose(c, `{"id":3,"Salary":74650}`, `{"id":3}`)
	case "Encode":
		check(c.PutPrivateData(collection, "deal-4711", secret))
		c.put("deal", string(must(json.Marshal(choose(c, secret, []byte("deal-4711"))))))
	case "Ignore":
		_ = c.PutPrivateData(choose(c, "misspelt", collection), "note", secret)
	case "Crash":
		fmt.Println("<b>about to crash</b>")
		c.put("price", rates.euro)
	case "Announce":
		check(c.SetEvent("paid", nil))
	case "TwoEvents":
		if !c.isSound {
			check(c.SetEvent("paid", nil))
		}
		check(c.SetEvent("shipped", nil))
	case "CallEvent":
		c.InvokeChaincode("cc", [][]byte{[]byte("Announce")}, "two")
		check(c.SetEvent(choose(c, "called", "paid"), nil))
	case "CallWrite":
		c.InvokeChaincode("cc", [][]byte{[]byte(choose(c, "SoundYear", "SoundYearInKey"))}, "two")
	case "GetAndWrite":
		if !c.isSound {
			c.put("seen", 1)
		}
	case "Add":
		key := choose(c, "total", c.GetTxID())
		c.put(key, c.number(key)+1)
	case "Append":
		list := choose(c, "order", c.GetTxID())
		c.put(fmt.Sprint(list, "-", count(c.GetStateByRange(list+"-", list+"."))), "open")
	case "Search", "History":
		if function == "Search" {
			count(c.GetQueryResult(`{"selector":{"kg":5}}`))
		} else {
			check(must(c.GetHistoryForKey("rate")).Close())
		}
		if !c.isSound {
			c.put("searched", "yes")
		}
	case "GetFirst":
		count(c.GetQueryResult(choose(c, `{"selector":{"kg":5},"limit":1}`, `{"selector":{"kg":5,"limit":1}}`)))
	case "GetSorted":
		count(c.GetQueryResult(fmt.Sprintf(`{"selector":{%[1]q:{"$gt":0}},"sort":[%[1]q]}`, choose(c, "price", "kg"))))
	}
	return ""
}

type chaincode struct{}

func (chaincode) Init(shim.ChaincodeStubInterface) *peer.Response { return shim.Success(nil) }

func (chaincode) Invoke(stub shim.ChaincodeStubInterface) (response *peer.Response) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case refusal:
			response = shim.Error(cause.Error())
		default:
			panic(cause)
		}
	}()
	name, args := stub.GetFunctionAndParameters()
	function, isSound := strings.CutPrefix(name, "Sound")
	c := call{stub, isSound, args}
	c.unsteady(function)
	c.outside(function)
	return shim.Success([]byte(c.remembering(function) + c.losing(function)))
}

func main() {
	go http.Serve(service, http.HandlerFunc(func(answer http.ResponseWriter, _ *http.Request) { fmt.Fprint(answer, 2) }))
	if err := shim.Start(chaincode{}); err != nil {
		log.Fatal(err)
	}
}
