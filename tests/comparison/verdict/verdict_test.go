package verdict

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"comparison/history"
	"comparison/plan"
)

type sides = []history.Figures

func row(kind plan.Kind, figures sides) Row {
	return Row{Suite: plan.General, Fault: plan.Fault{Kind: kind}, Sides: figures}
}

func missedGoals(rows ...Row) (numbers []int) {
	for i, goal := range Goals(rows) {
		if len(goal.Breaches) > 0 {
			numbers = append(numbers, i+1)
		}
	}
	return numbers
}

func TestOnlyTheControlExcuses(t *testing.T) {
	short, stale, neighbour := []history.Mistake{{Kind: "short"}}, []history.Mistake{{Kind: "stale"}}, []plan.Peer{{}}
	for i, each := range []struct {
		figures sides
		want    []int
	}{
		{sides{{Mistakes: short}, {}, {Mistakes: short}}, nil},
		{sides{{Mistakes: append(short, history.Mistake{Kind: "short", Peer: plan.Peer{IsTested: true}})}, {Mistakes: short}}, []int{1}},
		{sides{{Mistakes: short}, {Mistakes: stale}, {}}, []int{1}},
		{sides{{Crashes: 1}, {}}, []int{2}},
		{sides{{Unhealed: 1}, {}}, []int{2}},
		{sides{{Stranded: neighbour}, {Stranded: neighbour}}, nil},
		{sides{{Stranded: neighbour}, {}}, []int{3}},
		{sides{{Failed: 50, FailedAtNeighbours: 50}, {Failed: 90, FailedAtNeighbours: 1}}, []int{3}},
		{sides{{Failed: 64}, {Failed: 10}, {Failed: 12}}, nil},
		{sides{{Failed: 65}, {Failed: 10}, {Failed: 12}}, []int{4}},
		{sides{{Failed: 50, FailedAtHealthy: 50}, {Failed: 90}}, []int{4}},
		{sides{{Accounts: history.Gaps{MissedSets: 50}}, {Offers: history.Gaps{MissedSets: 90}}}, []int{5}},
	} {
		if got := missedGoals(row(plan.Kill, each.figures)); !slices.Equal(got, each.want) {
			t.Errorf("case %d misses the goals %v, want %v", i, got, each.want)
		}
	}
}

func TestFaultsAreSummedByKind(t *testing.T) {
	better, worse := sides{{Failed: 1}, {Failed: 50}}, sides{{Failed: 49}, {Failed: 2}}
	if missedGoals(row(plan.Kill, better), row(plan.Partition, worse)) == nil {
		t.Error("one kind makes up for another")
	}
	alike := []Row{row(plan.Kill, better), row(plan.Kill, worse)}
	if table := TableOfKinds(alike); missedGoals(alike...) != nil || !strings.Contains(table, "50 / 52") {
		t.Errorf("faults of one kind are not summed:\n%s", table)
	}
}

func TestALongPartitionDoesNotExcusePreviousValues(t *testing.T) {
	previous := sides{{Mistakes: []history.Mistake{{Kind: history.MixedPrivateList}}}, {}}
	if missedGoals(row(plan.LongPartition, previous)) == nil {
		t.Error("previous values are excused")
	}
}

func TestASmallSurplusCountsIfItRepeats(t *testing.T) {
	worse := []Row{row(plan.Freeze, sides{{Failed: 3}, {Failed: 2}, {Failed: 1}})}
	if few, many := missedGoals(slices.Repeat(worse, 4)...), missedGoals(slices.Repeat(worse, 5)...); few != nil || many == nil {
		t.Errorf("four faults miss the goals %v, and five %v", few, many)
	}
}

func TestEqualProgramsRarelyShowASurplus(t *testing.T) {
	const verdicts, faults, meanFailures = 100, 100, 8
	var alarms []uint64
	for seed := range uint64(verdicts) {
		random := rand.New(rand.NewPCG(seed, 0))
		side := func() history.Figures { return history.Figures{Failed: int(random.ExpFloat64() * meanFailures)} }
		var rows []Row
		for i := range faults {
			rows = append(rows, row(plan.Kinds()[i%len(plan.Kinds())], sides{side(), side(), side()}))
		}
		if missedGoals(rows...) != nil {
			alarms = append(alarms, seed)
		}
	}
	if len(alarms) > verdicts/10 {
		t.Errorf("the seeds %v show a surplus", alarms)
	}
}

func TestTargetsAreExact(t *testing.T) {
	for i, each := range []struct {
		suite    plan.Suite
		figures  sides
		isMissed bool
	}{
		{plan.General, sides{{Recovery: 5 * time.Second}, {Recovery: 8 * time.Second}, {Recovery: 12 * time.Second}}, false},
		{plan.General, sides{{Recovery: 6 * time.Second}, {Recovery: 8 * time.Second}, {Recovery: 12 * time.Second}}, true},
		{plan.Spares, sides{{FailedAtHealthy: 3, Pause: maxPause}, {FailedAtHealthy: 9}}, false},
		{plan.Spares, sides{{FailedAtHealthy: 4}, {FailedAtHealthy: 9}}, true},
		{plan.Spares, sides{{Pause: maxPause + 1}, {Pause: time.Minute}}, true},
		{plan.Spares, sides{{LateFailures: []*history.Call{{}}}, {}}, true},
		{plan.Partitions, sides{{Offers: history.Gaps{ShortLists: 1}}, {Offers: history.Gaps{ShortLists: 1}}}, false},
		{plan.Partitions, sides{{Offers: history.Gaps{ShortLists: 1}}, {}}, true},
	} {
		targets := Targets(each.suite, []Row{row(plan.Kill, each.figures)})
		if slices.ContainsFunc(targets, func(target Goal) bool { return target.Breaches != nil }) != each.isMissed {
			t.Errorf("case %d: %v", i, targets)
		}
	}
}
