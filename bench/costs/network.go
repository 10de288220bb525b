package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"

	cb "github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	ab "github.com/hyperledger/fabric-protos-go-apiv2/orderer"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer/lifecycle"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
)

const (
	channelName, chaincodeName, chaincodeVersion = "mychannel", "costs", "1"
	lastingCollection, expiringCollection        = "lasting", "expiring"

	// tests/interop/network/README.md explains these offsets. The chaincode has a network's first port.
	ordererOffset, peerOffset, nextPeerOffset, operationsOffset = 50, 51, 10, 2
	portsOfANetwork                                             = 100
)

// A network has up to two peers of one program. Its orderer, chaincode and clients run in this process.
type network struct {
	program, folder string
	settings        []string
	admin           identity
	nextUser        func() identity
	packageID       string
	orderer         *orderer
	servers         []*grpc.Server
	measured, other *peer
	peers           []*peer // These have been started.
	newest          *transaction
	hasEvents       bool // Each generated transaction has a chaincode event.
}

func address(port int) string { return fmt.Sprint("127.0.0.1:", port) }

func (n *network) read(file string) []byte { return must(os.ReadFile(n.folder + "/" + file)) }

// up starts everything but the peers.
func (n *network) up(ports, users int) {
	script := exec.Command(os.Getenv("CHECKOUT") + "/bench/costs/network.sh")
	script.Env = append(os.Environ(), "FABRIC_NET_DIR="+n.folder, fmt.Sprint("FABRIC_NET_PORTS=", ports))
	output, err := script.CombinedOutput()
	require(err == nil, "network.sh: %v: %s", err, output)

	members := n.folder + "/crypto/peerOrganizations/org1.example.com"
	n.admin, n.nextUser = readIdentity(organisation, members+"/users/Admin*"), usersInTurns(members, users)
	newPeer := func(name string, port int) *peer {
		return &peer{identity: readIdentity(organisation, members+"/peers/"+name+"*"), network: n, name: name, port: port}
	}
	n.measured, n.other = newPeer("peer0.org1", ports+peerOffset), newPeer("peer1.org1", ports+peerOffset+nextPeerOffset)

	n.packageID = fmt.Sprintf("%s:%x", chaincodeName, hash(n.read("chaincode.tar.gz")))
	n.serve(ports, &pb.Chaincode_ServiceDesc, chaincode{n.packageID}, grpc.MaxRecvMsgSize(maxMessageBytes))
	folder := n.folder + "/crypto/ordererOrganizations/example.com/orderers/orderer.example.com"
	n.orderer = &orderer{identity: readIdentity("OrdererMSP", folder), changed: sync.NewCond(&sync.Mutex{}),
		blocks: []*cb.Block{decode(n.read("genesis.block"), &cb.Block{})}}
	security := must(credentials.NewServerTLSFromFile(folder+"/tls/server.crt", folder+"/tls/server.key"))
	n.serve(ports+ordererOffset, &ab.AtomicBroadcast_ServiceDesc, n.orderer, grpc.Creds(security))
}

func (n *network) serve(port int, description *grpc.ServiceDesc, service any, option grpc.ServerOption) {
	anyPings := keepalive.EnforcementPolicy{MinTime: 1, PermitWithoutStream: true}
	server := grpc.NewServer(option, grpc.KeepaliveEnforcementPolicy(anyPings))
	server.RegisterService(description, service)
	n.servers = append(n.servers, server)
	go server.Serve(must(net.Listen("tcp", address(port))))
}

func (n *network) down() {
	for _, p := range n.peers {
		p.stop(os.Kill)
	}
	for _, server := range n.servers {
		server.Stop()
	}
}

func (n *network) join(p *peer, settings ...string) {
	n.peers = append(n.peers, p)
	p.start(settings...)
	p.send(propose(n.admin, "", "cscc", "JoinChain", n.read("genesis.block")))
	install := &lifecycle.InstallChaincodeArgs{ChaincodeInstallPackage: n.read("chaincode.tar.gz")}
	p.send(propose(n.admin, "", "_lifecycle", "InstallChaincode", encode(install)))
}

// collection describes a collection that is never pushed, so that the other peer has to ask for its values.
func collection(name string, blockToLive int) *pb.CollectionConfig {
	policy := &cb.SignaturePolicyEnvelope{Rule: &cb.SignaturePolicy{Type: &cb.SignaturePolicy_SignedBy{}},
		Identities: []*msp.MSPPrincipal{{Principal: encode(&msp.MSPRole{MspIdentifier: organisation})}}}
	members := &pb.CollectionPolicyConfig{Payload: &pb.CollectionPolicyConfig_SignaturePolicy{SignaturePolicy: policy}}
	config := &pb.StaticCollectionConfig{Name: name, MemberOrgsPolicy: members, BlockToLive: uint64(blockToLive)}
	return &pb.CollectionConfig{Payload: &pb.CollectionConfig_StaticCollectionConfig{StaticCollectionConfig: config}}
}

func (n *network) deploy(blockToLive int) {
	submit := func(function string, argument []byte) {
		t := propose(n.admin, channelName, "_lifecycle", function, argument)
		n.measured.await(func() { n.order(block{n.measured.endorse(t)}) })
		n.awaitCommits()
	}
	collections := &pb.CollectionConfigPackage{
		Config: []*pb.CollectionConfig{collection(lastingCollection, 0), collection(expiringCollection, blockToLive)}}
	source := &lifecycle.ChaincodeSource_LocalPackage{LocalPackage: &lifecycle.ChaincodeSource_Local{PackageId: n.packageID}}
	submit("ApproveChaincodeDefinitionForMyOrg", encode(&lifecycle.ApproveChaincodeDefinitionForMyOrgArgs{Sequence: 1,
		Name: chaincodeName, Version: chaincodeVersion, Collections: collections, Source: &lifecycle.ChaincodeSource{Type: source}}))
	submit("CommitChaincodeDefinition", encode(&lifecycle.CommitChaincodeDefinitionArgs{Sequence: 1,
		Name: chaincodeName, Version: chaincodeVersion, Collections: collections}))
}

// awaitReady waits until the peers know each other, and can call the chaincode.
func (n *network) awaitReady() {
	for _, p := range n.peers {
		p.await(func() {
			require(p.metric("gossip_membership_total_peers_known") == len(n.peers)-1, "%s knows no other peer", p.name)
			p.call("read", span{})
		})
	}
}

func (n *network) order(transactions block) {
	n.orderer.add(transactions)
	n.newest = transactions[len(transactions)-1]
}

func (n *network) awaitCommits() {
	for _, p := range n.peers {
		p.awaitCommit(n.newest)
	}
}
