// What grapevinetest promises beyond the example. go_test.sh puts this file beside the example's test.
package test

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"grapevine.invalid/grapevinetest"
)

// A recorder takes a test's log and its failure.
type recorder struct {
	testing.TB
	text strings.Builder
}

func (r *recorder) Log(args ...any)                   { fmt.Fprintln(&r.text, args...) }
func (r *recorder) Errorf(format string, args ...any) { r.Log("ERROR", fmt.Sprintf(format, args...)) }
func (r *recorder) Fatalf(format string, args ...any) { r.Fatal(fmt.Sprintf(format, args...)) }
func (r *recorder) Fatal(args ...any) {
	r.Log("FATAL", fmt.Sprint(args...))
	runtime.Goexit()
}

func failureOf(t *testing.T, act func(testing.TB)) string {
	recorded, ended := &recorder{TB: t}, make(chan struct{})
	go func() {
		defer close(ended)
		act(recorded)
	}()
	<-ended
	return recorded.text.String()
}

func write(t *testing.T, path, text string) string {
	succeed(t, os.WriteFile(path, []byte(text), 0o755))
	return path
}

func expectNoNetworkFolder(t *testing.T) {
	if left, _ := filepath.Glob(filepath.Join(os.TempDir(), "grapevine-test-*")); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

func TestAProjectsNetwork(t *testing.T) {
	t.Cleanup(func() { expectNoNetworkFolder(t) })
	file := write(t, filepath.Join(t.TempDir(), "network.yaml"), `tls: false
organizations: [{msp_id: Org1MSP, peers: [peer0.one.test], key_file: key.pem}, {msp_id: Org2MSP, peers: [peer0.two.test]}]
channels: [{name: first, members: [Org1MSP]}, {name: second}]`)
	network := grapevinetest.Start(t, grapevinetest.File(file), grapevinetest.Chaincode("assets@second", ".."),
		grapevinetest.Policy("assets", "OR('Org1MSP.peer')"), grapevinetest.Args("--listen", "127.0.0.2"))
	create := func(user *grapevinetest.User, id string) error {
		_, err := user.Contract("assets").SubmitTransaction("Create", id, user.Name)
		return err
	}
	notary := grapevinetest.Attr("role", "notary")

	t.Run("a user has exactly the last attributes", func(t *testing.T) {
		network.User("alice", notary)
		succeed(t, create(network.User("alice"), "kept"))
		contains(t, grapevinetest.Message(create(network.User("alice", grapevinetest.Attr("ward", "a=b")), "lost")), "only a notary")
		contains(t, grapevinetest.Message(create(network.User("Admin"), "lost")), "only a notary")
	})
	t.Run("state is loaded and read, also private state", func(t *testing.T) {
		contract, prices := network.User("User1").Contract("assets"), grapevinetest.InCollection("prices")
		network.LoadState("assets", map[string]any{"old": map[string]string{"owner": "Tom"}, grapevinetest.CompositeKey("a", "b"): []byte{255}})
		_, err := contract.SubmitTransaction("Transfer", "old", "Ann")
		succeed(t, err)
		state := network.ReadState("assets", grapevinetest.InChannel("second"))
		contains(t, string(state["old"]), `{"owner":"Ann","since":"2`)
		contains(t, string(state["\x00a\x00b\x00"]), "\xff")
		network.LoadStateFile("assets", write(t, filepath.Join(t.TempDir(), "prices.json"), `{"old": 250, "gone": 1}`), prices)
		network.LoadState("assets", map[string]any{"gone": nil, "text": "7"}, prices)
		contains(t, fmt.Sprintf("%s", network.ReadState("assets", prices)), "map[old:250 text:7]")
	})
	t.Run("a message has the network's remedy", func(t *testing.T) {
		contract := network.User("User1").Channel("first").GetContract("assets")
		for _, call := range []func(string, ...string) ([]byte, error){contract.SubmitTransaction, contract.EvaluateTransaction} {
			_, err := call("Read", "old")
			contains(t, grapevinetest.Message(err), "\nremedy: ")
		}
	})
	t.Run("a revert undoes transactions, and the zero time ends SetTime", func(t *testing.T) {
		user, empty := network.User("bob", notary), network.Snapshot()
		for _, timestamp := range []time.Time{time.Unix(0, 0), {}} {
			network.SetTime(timestamp)
			succeed(t, create(user, "boat"))
			asset, err := network.Run("chaincode", "query", "assets", "Read", "boat")
			succeed(t, err)
			if !strings.Contains(asset, map[bool]string{false: `"1970-`, true: `"20`}[timestamp.IsZero()]) {
				t.Errorf("the time %v gives %s", timestamp, asset)
			}
			network.Revert(empty)
		}
	})
	t.Run("a revoked user is refused", func(t *testing.T) {
		user := network.User("carol", notary, grapevinetest.Org("Org2"))
		succeed(t, create(user, "before"))
		network.With(t).Revoke(user)
		contains(t, grapevinetest.Message(create(user, "after")), "access denied")
	})
	for want, act := range map[string]func(*grapevinetest.Network){
		"but Org1MSP, Org2MSP":    func(n *grapevinetest.Network) { n.User("alice", grapevinetest.Org("Org7")) },
		"the name of a user has":  func(n *grapevinetest.Network) { n.User("--a b") },
		`"a=b" cannot be`:         func(n *grapevinetest.Network) { n.User("alice", grapevinetest.Attr("a=b", "c")) },
		`no channel "third"`:      func(n *grapevinetest.Network) { n.User("User1").Channel("third") },
		"this network's Snapshot": func(n *grapevinetest.Network) { n.Revert(grapevinetest.Snapshot{}) },
	} {
		contains(t, failureOf(t, func(t testing.TB) { act(network.With(t)) }), want)
	}
}

func TestAFailedStartTellsTheReason(t *testing.T) {
	source := t.TempDir()
	write(t, source+"/go.mod", "module broken\n")
	write(t, source+"/main.go", "package main\nfunc main() { missing() }\n")
	start := func(t testing.TB) {
		grapevinetest.Start(t, grapevinetest.Organizations("InnMSP"), grapevinetest.Chaincode("broken", source))
	}
	failure := failureOf(t, start)
	contains(t, failure, "undefined: missing")
	_, fatal, _ := strings.Cut(failure, "FATAL")
	contains(t, fatal, "chaincode broken cannot be built")
	t.Setenv("GRAPEVINE_PROGRAM", source+"/absent")
	contains(t, failureOf(t, start), "put grapevine into PATH")
	expectNoNetworkFolder(t)
}

func TestAFailedCheckFailsTheTestWithTheWholeSummary(t *testing.T) {
	recorded := &recorder{TB: t}
	t.Cleanup(func() {
		_, failure, _ := strings.Cut(recorded.text.String(), "ERROR")
		contains(t, failure, "Check: no transaction was submitted\n--strict fails")
	})
	grapevinetest.Start(recorded, grapevinetest.Organizations("InnMSP"), grapevinetest.Check(), grapevinetest.Args("--strict"))
}

// The killed test's chaincode never connects, and has a named pipe open as long as it lives. The supervisor and the
// network inherit that pipe as descriptor 9, so it ends when all of them are gone.
func TestNothingOutlivesAKilledTest(t *testing.T) {
	if program := os.Getenv("STUCK_CHAINCODE"); program != "" {
		grapevinetest.Start(t, grapevinetest.Organizations("InnMSP"), grapevinetest.Chaincode("stuck", program))
		return
	}
	program := write(t, t.TempDir()+"/stuck", "#!/bin/sh\nexec >\"$0.pipe\"\necho\nexec tail -f /dev/null\n")
	succeed(t, syscall.Mkfifo(program+".pipe", 0o600))
	killed := exec.Command("sh", "-c", `exec "$0" -test.run="$1" 9>"$STUCK_CHAINCODE.pipe"`, os.Args[0], t.Name())
	killed.Env = append(os.Environ(), "STUCK_CHAINCODE="+program)
	succeed(t, killed.Start())
	defer killed.Wait()
	pipe, err := os.Open(program + ".pipe")
	succeed(t, err)
	defer pipe.Close()
	_, err = pipe.Read(make([]byte, 1))
	succeed(t, err)
	succeed(t, killed.Process.Kill())
	_, err = io.ReadAll(pipe)
	succeed(t, err)
	expectNoNetworkFolder(t)
}
