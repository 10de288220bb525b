// Package plan draws a network, its settings and its faults from a seed.
package plan

import (
	"fmt"
	"maps"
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
var (
	smallLayouts = [][2]string{{"G", "G"}, {"GG", "G"}, {"F", "G"}, {"FG", "F"}, {"FG", "G"}, {"GF", "G"}, {"FFG", "F"}, {"FGG", "G"}}
	spareLayouts = [][2]string{{"GG", "GG"}, {"GG", "GG"}, {"FG", "GF"}, {"FF", "GG"}}
)

// These values of blockToLive lie above btlPullMargin, and around the number of blocks in a pullRetryThreshold.
var lifetimes = []int{12, 20, 40}

type Peer struct {
	Organisation, Index int
	// IsTested says that the compared programs take this place. Any other peer is Fabric's on every side.
	IsTested bool
}

func (p Peer) String() string { return fmt.Sprintf("peer%d.org%d", p.Index, p.Organisation) }

type Plan struct {
	Seed          uint64
	Suite         Suite
	Peers         []Peer
	File          File
	FabricVersion int  // This is the major version of Fabric's peers.
	HasSpares     bool // Any one peer, orderer or chaincode process may fail.
	HasBFT        bool
	HasElection   bool // Variables switch on elections, block gossip and state transfer at all peers.
	Shim          string
	RequiredPeers int // These two belong to the collections.
	MaxPeers      int
	Lifetime      int  // This is the blockToLive of the offers. If it is 0, there are none.
	HasOneWriter  bool // Only the second organisation writes private data.
	Faults        []Fault
}

// Options say what is not left to the seed.
type Options struct {
	Suite       Suite
	Count       int      // So many faults are drawn.
	Faults      []string // These replace the drawn ones, and are written as KIND[:PLACE][@DURATION].
	OnlyFabric3 bool
}

// Draw returns the plan of a seed.
func Draw(seed uint64, options Options) (Plan, error) {
	random := rand.New(rand.NewPCG(seed, 0))
	p := Plan{Seed: seed, Suite: options.Suite, File: Sample3, FabricVersion: 3, Shim: "Go"}
	draw, isKnown := suites[p.Suite]
	if !isKnown {
		return p, fmt.Errorf("there is no suite %q; choose from %v", p.Suite, slices.Sorted(maps.Keys(suites)))
	}
	names := draw(&p, random, options.Count)
	if len(options.Faults) > 0 {
		names = options.Faults
	}
	if options.OnlyFabric3 {
		if p.FabricVersion = 3; p.File == Sample2 {
			p.File = Sample3
		}
	}
	for i, name := range names {
		fault, err := p.drawFault(random, name)
		if err != nil {
			return p, err
		}
		if fault.Kind == Removal && i != len(names)-1 {
			return p, fmt.Errorf("%s must be the last fault", Removal)
		}
		p.Faults = append(p.Faults, fault)
	}
	return p, nil
}

func (p *Plan) place(layout [2]string) {
	for organisation, letters := range layout {
		for index, letter := range letters {
			p.Peers = append(p.Peers, Peer{organisation + 1, index, letter == 'G'})
		}
	}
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

func (p Plan) HasRaftCluster() bool { return p.HasSpares && !p.HasBFT }

// Orderers returns the names that the scripts of the network use.
func (p Plan) Orderers() []string {
	if p.HasBFT {
		return []string{"orderer1", "orderer2", "orderer3", "orderer4"}
	}
	if p.HasRaftCluster() {
		return []string{"orderer1", "orderer2", "orderer3"}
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
	if p.HasSpares {
		parts = append(parts, "spares")
	}
	if p.Lifetime > 0 {
		parts = append(parts, fmt.Sprintf("offers for %d blocks", p.Lifetime))
	}
	if p.HasOneWriter {
		parts = append(parts, "only org2 writes private data")
	}
	if p.HasElection {
		parts = append(parts, "elections")
	}
	return strings.Join(parts, "; ")
}
