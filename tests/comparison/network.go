package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"comparison/plan"
)

const networkScript = "tests/comparison/network.sh"

// A network is the peers and orderers of one side. The scripts of tests/interop/network run them.
type network struct {
	plan   plan.Plan
	folder string
}

func names(peers []plan.Peer) (all []string) {
	for _, peer := range peers {
		all = append(all, peer.String())
	}
	return all
}

func (n network) environment() []string {
	digit := map[bool]string{false: "0", true: "1"}
	return append(os.Environ(), "FABRIC_NET_DIR="+n.folder, "FABRIC_NET_CC=0", "MTLS=0", "LEADER=election", "DEV_ORDERER=",
		"FABRIC_NET_PEERS="+strings.Join(names(n.plan.Peers), " "), fmt.Sprint("FABRIC_NET_IDS=", len(n.plan.Peers)),
		"BFT="+digit[n.plan.HasBFT], "RAFT_CLUSTER="+digit[n.plan.HasRaftCluster()], "APP_CAPABILITY=V2_5", "TZ=UTC",
		"LOGSPEC=info:comm.grpc.server,endorser,orderer.consensus.smartbft=warn")
}

// serviceIndex says which of its organisation's chaincode processes a peer uses.
func (n network) serviceIndex(peer plan.Peer) int {
	if n.plan.HasSpares {
		return peer.Index
	}
	return 0
}

// ask runs a function of network.sh, and returns what it prints.
func (n network) ask(function ...string) (string, error) {
	command := exec.Command(inCheckout(networkScript), function...)
	command.Env = n.environment()
	return outputOf(command)
}

func (n network) do(function ...string) error {
	_, err := n.ask(function...)
	return err
}

// doAt runs a function of network.sh for several peers or orderers at once.
func (n network) doAt(machines []string, function string, arguments ...string) error {
	return inParallel(machines, func(name string) error { return n.do(append([]string{function, name}, arguments...)...) })
}

func (n network) start() (ports links, err error) {
	ports = links{}
	for _, name := range append(names(n.plan.Peers), n.plan.Orderers()...) {
		if ports[name], err = n.ask("port", name); err != nil {
			return nil, err
		}
	}
	for _, peer := range n.plan.Peers {
		if err := n.writeSettings(peer, ports); err != nil {
			return nil, err
		}
	}
	for _, orderer := range n.plan.Orderers() {
		line := fmt.Sprintf(`set -- setpriv --regid %s --clear-groups "$@"`, ports[orderer])
		if err := writeFile(filepath.Join(n.folder, "settings", orderer), line); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(os.Symlink("../crypto", n.folder+"/crypto"), ports.markConnections()); err != nil {
		return nil, err
	}
	return ports, n.do("up")
}

// writeSettings writes a peer's core.yaml, and the lines that start_peer reads last. They take back that function's
// variables for gossip, so that the file decides.
func (n network) writeSettings(peer plan.Peer, ports links) error {
	program, text, err := programAndFile(n.plan, peer, filepath.Base(n.folder))
	if err != nil {
		return err
	}
	folder := filepath.Join(n.folder, "config", peer.String())
	lines := []string{
		fmt.Sprintf("set -- setpriv --regid %s --clear-groups %q node start", ports[peer.String()], program),
		fmt.Sprintf("export FABRIC_CFG_PATH=%q", folder),
		fmt.Sprintf(`export CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG='{"index":"%d"}'`, n.serviceIndex(peer)),
		"unset CORE_PEER_GOSSIP_PVTDATA_RECONCILESLEEPINTERVAL",
	}
	if len(n.plan.PeersOf(peer.Organisation)) == 1 {
		lines = append(lines, "export CORE_PEER_GOSSIP_BOOTSTRAP=$CORE_PEER_ADDRESS")
	}
	if !n.plan.HasElection {
		lines = append(lines, "unset CORE_PEER_GOSSIP_{USELEADERELECTION,ORGLEADER,STATE_ENABLED} CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED")
	}
	return errors.Join(writeFile(folder+"/core.yaml", text),
		writeFile(filepath.Join(n.folder, "settings", peer.String()), strings.Join(lines, "\n")))
}
