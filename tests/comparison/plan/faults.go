package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// A Kind of fault is explained in ../README.md.
type Kind string

const (
	Kill             Kind = "kill"
	KillAll          Kind = "kill-all"
	Restart          Kind = "restart"
	Freeze           Kind = "freeze"
	LostVolume       Kind = "lost-volume"
	Partition        Kind = "partition"
	SlowLink         Kind = "slow-link"
	ShortOrdererLoss Kind = "short-orderer-loss"
	LongOrdererLoss  Kind = "long-orderer-loss"
	KillOrderer      Kind = "kill-orderer"
	FreezeOrderer    Kind = "freeze-orderer"
	MissedDeadlines  Kind = "missed-deadlines"
	KillChaincode    Kind = "kill-chaincode"
	FreezeChaincode  Kind = "freeze-chaincode"
	Upgrade          Kind = "upgrade"
	Collections      Kind = "collections"
	Configuration    Kind = "configuration"
	Removal          Kind = "removal"
	LongPartition    Kind = "long-partition"
	Admission        Kind = "admission"
)

const drawnFaults = 10

type target int

const (
	channel target = iota
	onePeer
	allPeers
	testedPeers
	oneOrderer
)

type shape struct {
	kind                   Kind
	target                 target
	minSeconds, maxSeconds int
}

// The durations lie around the limits that matter: 5 s for an evaluation, 25 s until a silent peer counts as dead, and
// 30 s until a Grapevine peer without blocks withdraws from discovery.
var drawnShapes = []shape{
	{Kill, onePeer, 1, 30},
	{KillAll, allPeers, 1, 3},
	{Restart, onePeer, 0, 0},
	{Freeze, onePeer, 6, 15},
	{LostVolume, onePeer, 0, 0},
	{Partition, channel, 10, 35},
	{SlowLink, onePeer, 10, 20},
	{ShortOrdererLoss, onePeer, 5, 8},
	{LongOrdererLoss, onePeer, 45, 50},
	{KillOrderer, oneOrderer, 1, 5},
	{FreezeOrderer, oneOrderer, 6, 12},
	{MissedDeadlines, onePeer, 4, 6},
	{KillChaincode, onePeer, 1, 4},
	{FreezeChaincode, onePeer, 4, 8},
	{Upgrade, channel, 0, 0},
	{Collections, channel, 0, 0},
	{Configuration, channel, 0, 0},
	{Removal, testedPeers, 0, 0},
}

// These faults run only if they are chosen. They leave peers without private values, so Fabric answers wrongly too.
// The partition outlasts the samples' pullRetryThreshold long enough for clients to read a missing value.
var chosenShapes = []shape{
	{LongPartition, channel, 95, 100},
	{Admission, channel, 16, 20},
}

var shapes = slices.Concat(drawnShapes, chosenShapes)

func Kinds() (kinds []Kind) {
	for _, shape := range shapes {
		kinds = append(kinds, shape.kind)
	}
	return kinds
}

type Fault struct {
	Kind     Kind
	Peers    []Peer
	Orderer  string
	Duration time.Duration
	Phase    float64 // The fault begins after this fraction of a round of calls.
	Kilobits int     // This is the rate of a slow link in each direction, per second.
}

func (p Plan) drawKinds(random *rand.Rand) (names []string) {
	for _, i := range random.Perm(len(drawnShapes)) {
		if shapes[i].kind != Removal && len(names) < drawnFaults {
			names = append(names, string(shapes[i].kind))
		}
	}
	if len(p.Neighbours()) == 0 {
		return names
	}
	// A restart would mend a Fabric peer whose delivery we have disturbed, so this loss comes just before the removal.
	return append(names, string(ShortOrdererLoss)+":fabric", string(Removal))
}

func (p Plan) drawFault(random *rand.Rand, name string) (Fault, error) {
	kind, place, hasPlace := strings.Cut(name, ":")
	index := slices.Index(Kinds(), Kind(kind))
	if index < 0 {
		return Fault{}, fmt.Errorf("there is no fault %q; choose from %v", kind, Kinds())
	}
	shape := shapes[index]
	tenths := 10*shape.minSeconds + random.IntN(10*(shape.maxSeconds-shape.minSeconds)+1)
	fault := Fault{Kind: shape.kind, Duration: time.Duration(tenths) * time.Second / 10, Phase: random.Float64()}
	switch shape.target {
	case onePeer:
		fault.Peers = []Peer{pick(random, p.Peers...)}
	case allPeers:
		fault.Peers = p.Peers
	case testedPeers:
		fault.Peers = p.Tested()
	case oneOrderer:
		fault.Orderer = pick(random, p.Orderers()...)
	}
	if hasPlace {
		fault.Peers = p.peersThat(func(peer Peer) bool { return place == peer.String() || place == "fabric" && !peer.IsTested })
		if shape.target != onePeer || len(fault.Peers) == 0 {
			return fault, fmt.Errorf("%s takes no peer, or seed %d has no peer %q", kind, p.Seed, place)
		}
	}
	if fault.Kind == SlowLink {
		fault.Kilobits = pick(random, 64, 128, 256)
	}
	if fault.Kind == Removal && len(p.Neighbours()) == 0 {
		return fault, fmt.Errorf("%s needs a Fabric peer, and seed %d has none", kind, p.Seed)
	}
	return fault, nil
}

func (f Fault) String() string {
	text := strings.TrimSpace(string(f.Kind) + " " + f.Orderer)
	for _, peer := range f.Peers {
		text += " " + peer.String()
	}
	if f.Kilobits > 0 {
		text += fmt.Sprintf(", %d kbit/s", f.Kilobits)
	}
	if f.Duration > 0 {
		text += fmt.Sprintf(", %v", f.Duration)
	}
	return text
}
