package plan

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func draw(t *testing.T, seed uint64, chosen ...string) Plan {
	t.Helper()
	p, err := Draw(seed, Options{Suite: General, Count: 10, Faults: chosen})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPlansAreRepeatableAndCanRun(t *testing.T) {
	for seed := range uint64(500) {
		p := draw(t, seed)
		last := p.Faults[len(p.Faults)-1]
		for rule, holds := range map[string]bool{
			"a seed has one plan":               reflect.DeepEqual(p, draw(t, seed)),
			"there are ten faults or more":      len(p.Faults) >= 10,
			"BFT has static peers of Fabric 3":  !p.HasBFT || p.FabricVersion == 3 && !p.HasElection,
			"the collection can be satisfied":   p.RequiredPeers <= p.MaxPeers && p.RequiredPeers < len(p.Peers),
			"a mixed network ends with removal": (last.Kind == Removal) == (len(p.Neighbours()) > 0),
			"even seeds have spares":            p.HasSpares == (seed%2 == 0),
			"spares are there for everything":   !p.HasSpares || len(p.PeersOf(1)) > 1 && len(p.PeersOf(2)) > 1 && len(p.Orderers()) > 2 && p.MaxPeers > p.RequiredPeers,
			"the tested peers are removed":      last.Kind != Removal || slices.Equal(last.Peers, p.Tested()),
		} {
			if !holds {
				t.Errorf("%v: it is untrue that %s", p, rule)
			}
		}
	}
}

func TestTwentySeedsHaveEveryFaultAndSetting(t *testing.T) {
	seen := map[any]bool{}
	for seed := range uint64(20) {
		p := draw(t, seed+1)
		seen[p.File], seen[p.Shim], seen[p.FabricVersion], seen[[2]bool{p.HasBFT, p.HasElection}] = true, true, true, true
		for _, fault := range p.Faults {
			seen[fault.Kind] = true
		}
	}
	const removal, shims, versions, supplies = 1, 2, 2, 3
	if len(seen) != len(drawnShapes)+removal+len(files)+shims+versions+supplies {
		t.Errorf("only these occur: %v", seen)
	}
}

func TestChosenFaultsKeepTheNetwork(t *testing.T) {
	p := draw(t, 1, "partition", "restart:peer0.org2")
	if p.String() != draw(t, 1).String() || len(p.Faults) != 2 || p.Faults[1].String() != "restart peer0.org2" {
		t.Errorf("%v has %v", p, p.Faults)
	}
	for _, chosen := range [][]string{{"flood"}, {"kill@soon"}, {"upgrade@5s"}, {"kill-orderer:leader"}, {"kill:peer9.org1"}, {"upgrade:peer0.org1"}, {"removal", "kill"}} {
		if _, err := Draw(1, Options{Suite: General, Faults: chosen}); err == nil {
			t.Errorf("%v is accepted", chosen)
		}
	}
}

func TestSuitesCoverTheirFaultsEvenly(t *testing.T) {
	const count = 18
	for suite, want := range map[Suite]struct {
		kinds             int
		shortest, longest time.Duration
	}{
		Spares: {6, 10 * time.Second, 30 * time.Second}, Partitions: {2, 10 * time.Second, 180 * time.Second},
	} {
		p, err := Draw(1, Options{Suite: suite, Count: count})
		if err != nil || len(p.Faults) != count || p.HasRaftCluster() != (suite == Spares) || (p.Lifetime > 0) != (suite == Partitions) {
			t.Fatalf("%v has %v: %v", p, p.Faults, err)
		}
		kinds, durations := map[Kind]bool{}, []time.Duration{}
		for _, fault := range p.Faults {
			kinds[fault.Kind], durations = true, append(durations, fault.Duration)
		}
		low, high, part := slices.Min(durations)-want.shortest, want.longest-slices.Max(durations), (want.longest-want.shortest)/count
		if len(kinds) != want.kinds || min(low, high) < 0 || max(low, high) > part {
			t.Errorf("%s has %v", suite, p.Faults)
		}
	}
}
