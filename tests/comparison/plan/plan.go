// Package plan draws a network, its settings and its faults from a seed.
package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A File is the origin of the core.yaml of Grapevine's peers. Fabric's peers always have their own sample.
type File string

const (
	Sample2 File = "the sample of Fabric 2"
	Sample3 File = "the sample of Fabric 3"
	Package File = "packaging/core.yaml"
	Image   File = "packaging/peer/core.yaml"
	Chart   File = "packaging/chart"
)

// Seeds take the files in turn, so that a few consecutive ones use them all.
var files = []File{Sample2, Sample3, Package, Image, Chart}

// A layout has a letter for each peer of the two organisations: G for Grapevine, and F for Fabric.
var layouts = [][2]string{
	{"G", "G"}, {"GG", "G"}, {"GG", "GG"},
	{"F", "G"}, {"FG", "F"}, {"FG", "G"}, {"GF", "G"}, {"FG", "GF"}, {"FFG", "F"}, {"FGG", "G"},
}

type Peer struct {
	Organisation, Index int
	// IsTested says that the compared programs take this place. Any other peer is Fabric's on every side.
	IsTested bool
}

func (p Peer) String() string { return fmt.Sprintf("peer%d.org%d", p.Index, p.Organisation) }

type Plan struct {
	Seed          uint64
	Peers         []Peer
	File          File
	FabricVersion int // This is the major version of Fabric's peers.
	HasBFT        bool
	HasElection   bool // Variables switch on elections, block gossip and state transfer at all peers.
	Shim          string
	RequiredPeers int // These two belong to the collection.
	MaxPeers      int
	Faults        []Fault
}

// Draw returns the plan of a seed. Any chosen faults, written as KIND or KIND:PEER, replace the seed's.
func Draw(seed uint64, chosen ...string) (Plan, error) {
	random := rand.New(rand.NewPCG(seed, 0))
	p := Plan{Seed: seed, File: files[seed%uint64(len(files))], FabricVersion: 3}
	for organisation, letters := range pick(random, layouts...) {
		for index, letter := range letters {
			p.Peers = append(p.Peers, Peer{organisation + 1, index, letter == 'G'})
		}
	}
	if p.File == Sample2 || p.File != Sample3 && random.IntN(4) == 0 {
		p.FabricVersion = 2
	}
	// Fabric 2 has no BFT, and Fabric 3 does not gossip the blocks of BFT orderers.
	p.HasBFT = p.FabricVersion == 3 && random.IntN(4) == 0
	p.HasElection = !p.HasBFT && len(p.Peers) > 2 && random.IntN(3) == 0
	p.Shim = pick(random, "Go", "Go", "Go", "Node.js")
	others := len(p.Peers) - 1
	p.RequiredPeers = pick(random, 0, 0, 1, others)
	p.MaxPeers = pick(random, max(1, p.RequiredPeers), others)
	if len(chosen) == 0 {
		chosen = p.drawKinds(random)
	}
	for i, name := range chosen {
		fault, err := p.drawFault(random, name)
		if err != nil {
			return p, err
		}
		if fault.Kind == Removal && i != len(chosen)-1 {
			return p, fmt.Errorf("%s must be the last fault", Removal)
		}
		p.Faults = append(p.Faults, fault)
	}
	return p, nil
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func (p Plan) peersThat(match func(Peer) bool) []Peer {
	return slices.DeleteFunc(slices.Clone(p.Peers), func(peer Peer) bool { return !match(peer) })
}

func (p Plan) Tested() []Peer { return p.peersThat(func(peer Peer) bool { return peer.IsTested }) }

// Neighbours returns the peers that are Fabric's on every side.
func (p Plan) Neighbours() []Peer { return p.peersThat(func(peer Peer) bool { return !peer.IsTested }) }

func (p Plan) PeersOf(organisation int) []Peer {
	return p.peersThat(func(peer Peer) bool { return peer.Organisation == organisation })
}

// Orderers returns the names that the scripts of the network use.
func (p Plan) Orderers() []string {
	if p.HasBFT {
		return []string{"orderer1", "orderer2", "orderer3", "orderer4"}
	}
	return []string{"orderer"}
}

// String describes the network, without the faults.
func (p Plan) String() string {
	parts := []string{fmt.Sprintf("Seed %d: Grapevine %v with %s", p.Seed, p.Tested(), p.File),
		fmt.Sprintf("Fabric %d %v", p.FabricVersion, p.Neighbours()),
		map[bool]string{false: "Raft", true: "BFT"}[p.HasBFT],
		p.Shim + " chaincode",
		fmt.Sprintf("private data for %d to %d peers", p.RequiredPeers, p.MaxPeers)}
	if p.HasElection {
		parts = append(parts, "elections")
	}
	return strings.Join(parts, "; ")
}
