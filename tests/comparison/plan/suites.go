package plan

import (
	"fmt"
	"math/rand/v2"
)

// A Suite is a family of networks and faults. It is explained in ../README.md.
type Suite string

const (
	General    Suite = "general"
	Spares     Suite = "spares"
	Partitions Suite = "partitions"
)

// Each function draws the network, and returns the names of its faults.
var suites = map[Suite]func(p *Plan, random *rand.Rand, count int) []string{
	General: drawGeneral, Spares: drawSpares, Partitions: drawPartitions,
}

func drawGeneral(p *Plan, random *rand.Rand, count int) (names []string) {
	if p.Seed%2 == 0 {
		p.place(pick(random, spareLayouts...))
		p.addSpares(random)
	} else {
		p.place(pick(random, smallLayouts...))
		others := len(p.Peers) - 1
		p.RequiredPeers = pick(random, 0, 0, 1, others)
		p.MaxPeers = pick(random, max(1, p.RequiredPeers), others)
	}
	p.File = files[p.Seed%uint64(len(files))]
	if p.File == Sample2 || p.File != Sample3 && random.IntN(4) == 0 {
		p.FabricVersion = 2
	}
	// Fabric 2 has no BFT, and Fabric 3 does not gossip the blocks of BFT orderers.
	p.HasBFT = p.FabricVersion == 3 && random.IntN(4) == 0
	p.HasElection = !p.HasBFT && len(p.Peers) > 2 && random.IntN(3) == 0
	p.Shim = pick(random, "Go", "Go", "Go", "Node.js")
	p.Lifetime = pick(random, 0, pick(random, lifetimes...))
	p.HasOneWriter = random.IntN(3) == 0
	for _, shape := range deal(random, drawnShapes, count) {
		names = append(names, string(shape.kind))
	}
	if len(p.Neighbours()) == 0 {
		return names
	}
	// A restart would mend a Fabric peer whose delivery we have disturbed, so this loss comes just before the removal.
	return append(names, string(ShortOrdererLoss)+":fabric", string(Removal))
}

// addSpares also gives private data a second copy, and more recipients than must acknowledge it.
func (p *Plan) addSpares(random *rand.Rand) {
	p.HasSpares, p.RequiredPeers, p.MaxPeers = true, 1, pick(random, 2, 3)
}

func drawSpares(p *Plan, random *rand.Rand, count int) (names []string) {
	// The shortest fault outlasts Raft's election timeout, and the longest the time until a silent peer counts as dead.
	const minSeconds, maxSeconds = 10, 30
	p.place([2]string{"GG", "GG"})
	p.addSpares(random)
	seconds := spread(random, minSeconds, maxSeconds, count)
	roles := deal(random, raftRoles, count)
	for i, kind := range deal(random, []Kind{Freeze, Kill, Isolate, FreezeOrderer, KillOrderer, IsolateOrderer}, count) {
		name := string(kind)
		// An election costs more calls than all other faults, so the leader's share is not left to chance.
		if kind == FreezeOrderer || kind == KillOrderer || kind == IsolateOrderer {
			name, roles = name+":"+roles[0], roles[1:]
		}
		names = append(names, fmt.Sprintf("%s@%ds", name, seconds[i]))
	}
	return names
}

func drawPartitions(p *Plan, random *rand.Rand, count int) (names []string) {
	const minSeconds, maxSeconds = 10, 180
	p.place([2]string{"G", "G"})
	p.File = Package
	p.MaxPeers, p.Lifetime, p.HasOneWriter = 1, lifetimes[p.Seed%uint64(len(lifetimes))], p.Seed%2 == 1
	for _, seconds := range spread(random, minSeconds, maxSeconds, count) {
		kind := Partition
		if seconds > maxPartitionSeconds {
			kind = LongPartition
		}
		names = append(names, fmt.Sprintf("%s@%ds", kind, seconds))
	}
	return names
}

// deal returns choices in a random order, and repeats none before it has used them all.
func deal[T any](random *rand.Rand, choices []T, count int) (dealt []T) {
	for len(dealt) < count {
		for _, i := range random.Perm(len(choices)) {
			dealt = append(dealt, choices[i])
		}
	}
	return dealt[:count]
}

// spread divides a range into equal parts, and returns a number from each, in a random order.
func spread(random *rand.Rand, low, high, count int) (numbers []int) {
	width := high - low + 1
	for _, part := range random.Perm(count) {
		numbers = append(numbers, low+(part*width+random.IntN(width))/count)
	}
	return numbers
}
