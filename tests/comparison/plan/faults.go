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
	Isolate          Kind = "isolate"
	LostVolume       Kind = "lost-volume"
	Partition        Kind = "partition"
	SlowLink         Kind = "slow-link"
	ShortOrdererLoss Kind = "short-orderer-loss"
	LongOrdererLoss  Kind = "long-orderer-loss"
	KillOrderer      Kind = "kill-orderer"
	FreezeOrderer    Kind = "freeze-orderer"
	IsolateOrderer   Kind = "isolate-orderer"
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

// Raft's leader differs between the sides, so faults name the orderers of a cluster by their roles.
const (
	Leader   = "leader"
	Follower = "follower"
)

var raftRoles = []string{Leader, Follower, Follower}

// After a partition of this length and one reconnectInterval, the samples' pullRetryThreshold has passed.
const maxPartitionSeconds = 35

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
	{Freeze, onePeer, 6, 30},
	{Isolate, onePeer, 6, 30},
	{LostVolume, onePeer, 0, 0},
	{Partition, channel, 10, maxPartitionSeconds},
	{LongPartition, channel, 90, 130},
	{SlowLink, onePeer, 10, 20},
	{ShortOrdererLoss, onePeer, 5, 8},
	{LongOrdererLoss, onePeer, 45, 50},
	{KillOrderer, oneOrderer, 1, 15},
	{FreezeOrderer, oneOrderer, 6, 30},
	{IsolateOrderer, oneOrderer, 6, 30},
	{MissedDeadlines, onePeer, 4, 6},
	{KillChaincode, onePeer, 1, 4},
	{FreezeChaincode, onePeer, 4, 8},
	{Upgrade, channel, 0, 0},
	{Collections, channel, 0, 0},
	{Configuration, channel, 0, 0},
}

// These faults run only if they are named.
var chosenShapes = []shape{
	{Removal, testedPeers, 0, 0},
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
	Kilobits int // This is the rate of a slow link in each direction, per second.
}

// FailedPeers returns the peers that are down or reach no orderer, so that no program can serve all their calls.
func (f Fault) FailedPeers() []Peer {
	switch f.Kind {
	case Kill, KillAll, Restart, Freeze, Isolate, LostVolume, ShortOrdererLoss, LongOrdererLoss, Removal:
		return f.Peers
	}
	return nil
}

func (p Plan) drawFault(random *rand.Rand, name string) (Fault, error) {
	name, duration, hasDuration := strings.Cut(name, "@")
	kind, place, hasPlace := strings.Cut(name, ":")
	index := slices.Index(Kinds(), Kind(kind))
	if index < 0 {
		return Fault{}, fmt.Errorf("there is no fault %q; choose from %v", kind, Kinds())
	}
	shape := shapes[index]
	tenths := 10*shape.minSeconds + random.IntN(10*(shape.maxSeconds-shape.minSeconds)+1)
	fault := Fault{Kind: shape.kind, Duration: time.Duration(tenths) * time.Second / 10}
	if hasDuration {
		var err error
		if fault.Duration, err = time.ParseDuration(duration); err != nil || fault.Duration <= 0 || shape.maxSeconds == 0 {
			return fault, fmt.Errorf("%s takes no duration, or %q is none such as 20s", kind, duration)
		}
	}
	switch shape.target {
	case onePeer:
		fault.Peers = []Peer{pick(random, p.Peers...)}
	case allPeers:
		fault.Peers = p.Peers
	case testedPeers:
		fault.Peers = p.Tested()
	case oneOrderer:
		fault.Orderer = pick(random, p.Orderers()...)
		if p.HasRaftCluster() {
			fault.Orderer = pick(random, raftRoles...)
		}
	}
	if shape.target == oneOrderer && p.HasRaftCluster() && (place == Leader || place == Follower) {
		fault.Orderer = place
	} else if hasPlace {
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
