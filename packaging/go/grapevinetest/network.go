// Package grapevinetest starts a Hyperledger Fabric network for a test, and connects Fabric's gateway client to it.
//
//	network := grapevinetest.Start(t, grapevinetest.Chaincode("assets", "."))
//	alice := network.User("alice", grapevinetest.Attr("role", "doctor"))
//	_, err := alice.Contract("assets").SubmitTransaction("Create", "bicycle")
//
// It runs the program that GRAPEVINE_PROGRAM names, else grapevine in PATH. Functions that return no error fail the
// test instead, so call them from the test's goroutine. Contracts can be used from any goroutine.
package grapevinetest

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
)

// A Network is a running development network, with free ports and a temporary folder of its own.
type Network struct {
	t testing.TB
	*running
}

// running is the part of a network that a test and its subtests share.
type running struct {
	process   *process
	layout    *layout
	time      atomic.Pointer[time.Time]
	snapshots atomic.Int64

	mutex       sync.Mutex // It guards the following fields, and the users' files.
	connections map[node]*grpc.ClientConn
	// This has the names of all attributes that each user was ever given, because a revert can bring any of them back.
	attributeNames map[string][]string
}

// A Snapshot is a saved state of the network that made it.
type Snapshot struct {
	owner *running
	name  string
}

// A Block has been committed by every peer of its channel.
type Block struct {
	Channel      string
	Number       uint64
	Transactions int
}

// Start returns when the chaincodes run, or fails the test with the reason. The output of builds, chaincodes and peers
// goes to the test's log. The network ends with the test, also after a timeout or a kill.
func Start(t testing.TB, options ...Option) *Network {
	t.Helper()
	disableTestCache()
	var args []string
	for _, option := range options {
		args = append(args, option.args...)
	}
	started, err := startProcess(args, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatalf("the development network did not start: %v", err)
	}
	n := &Network{t, &running{process: started, connections: map[node]*grpc.ClientConn{}, attributeNames: map[string][]string{}}}
	t.Cleanup(n.stop)
	n.layout, err = readLayout(started.folder)
	n.must(err)
	return n
}

// `go test` reuses a result while the files that the test itself has read are unchanged, and those of a chaincode are
// not among them. It stores no result if its list of these files is empty. The test keeps writing to the removed file,
// and a second run of the tests in the same process opens the new one.
func disableTestCache() {
	if list := flag.Lookup("test.testlogfile"); list != nil {
		if path := list.Value.String(); os.Remove(path) == nil {
			os.WriteFile(path, nil, 0o666)
		}
	}
}

func (n *Network) stop() {
	n.t.Helper()
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for _, connection := range n.connections {
		connection.Close()
	}
	if err := n.process.stop(); err != nil {
		n.t.Errorf("the development network has failed: %v", err)
	}
}

func (n *Network) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// With returns the same network for use in a subtest, which then is the one that fails.
func (n *Network) With(t testing.TB) *Network { return &Network{t, n.running} }

// Folder returns the temporary folder with the network's keys, connection profiles and logs.
func (n *Network) Folder() string { return n.process.folder }

// Run runs grapevine with these arguments against this network, and returns its standard output.
func (n *Network) Run(args ...string) (string, error) { return n.process.run(nil, args...) }

func (n *Network) dev(args ...string) []byte {
	n.t.Helper()
	output, err := n.Run(append([]string{"dev"}, args...)...)
	n.must(err)
	return []byte(output)
}

// Env returns the variables with which an application, or Fabric's peer command, acts for an organisation. An empty
// name stands for the first one.
func (n *Network) Env(organization string) (variables map[string]string) {
	n.t.Helper()
	n.must(json.Unmarshal(n.dev("env", "--json", "--", organization), &variables))
	return variables
}

// Snapshot saves the ledgers, the private data and what the certificate authorities have registered.
func (n *Network) Snapshot() Snapshot {
	n.t.Helper()
	snapshot := Snapshot{n.running, fmt.Sprintf("snapshot-%d", n.snapshots.Add(1))}
	n.dev("save", snapshot.name)
	return snapshot
}

// Revert returns to a snapshot, any number of times and in any order. Users and contracts keep working.
func (n *Network) Revert(snapshot Snapshot) {
	n.t.Helper()
	if snapshot.owner != n.running {
		n.t.Fatal("Revert takes a result of this network's Snapshot")
	}
	n.dev("restore", snapshot.name)
}

// SetTime gives all later calls of this network's users a timestamp that stands still. After the zero time they have
// the real one again.
func (n *Network) SetTime(timestamp time.Time) { n.time.Store(&timestamp) }

// Hold lets transactions wait until Cut or Release. Submit them with SubmitAsync, which does not wait for the commit.
func (n *Network) Hold() {
	n.t.Helper()
	n.dev("hold")
}

// Cut commits the waiting transactions in one block for each channel. Later ones wait again.
func (n *Network) Cut() []Block {
	n.t.Helper()
	return n.cutBlocks("cut")
}

// Release commits the waiting transactions as Cut does, and ends the hold.
func (n *Network) Release() []Block {
	n.t.Helper()
	return n.cutBlocks("release")
}

func (n *Network) cutBlocks(command string) []Block {
	n.t.Helper()
	var answer struct{ Blocks []Block }
	n.must(json.Unmarshal(n.dev(command, "--json"), &answer))
	return answer.Blocks
}
