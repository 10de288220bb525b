package plan

import (
	"reflect"
	"slices"
	"testing"
)

func draw(t *testing.T, seed uint64, chosen ...string) Plan {
	t.Helper()
	p, err := Draw(seed, chosen...)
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
	const shims, versions, supplies = 2, 2, 3
	if len(seen) != len(drawnShapes)+len(files)+shims+versions+supplies {
		t.Errorf("only these occur: %v", seen)
	}
}

func TestChosenFaultsKeepTheNetwork(t *testing.T) {
	p := draw(t, 1, "partition", "restart:peer0.org2")
	if p.String() != draw(t, 1).String() || len(p.Faults) != 2 || p.Faults[1].String() != "restart peer0.org2" {
		t.Errorf("%v has %v", p, p.Faults)
	}
	for _, chosen := range [][]string{{"flood"}, {"kill:peer9.org1"}, {"upgrade:peer0.org1"}, {"removal", "kill"}} {
		if _, err := Draw(1, chosen...); err == nil {
			t.Errorf("%v is accepted", chosen)
		}
	}
}
