package verdict

import (
	"slices"
	"strings"
	"testing"
	"time"

	"comparison/history"
	"comparison/plan"
)

type sides = []history.Figures

func row(kind plan.Kind, figures sides) Row {
	return Row{Fault: plan.Fault{Kind: kind}, Sides: figures}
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
		{sides{{Mistakes: short}, {Mistakes: stale}, {}}, []int{1}},
		{sides{{Crashes: 1}, {}}, []int{2}},
		{sides{{Unhealed: 1}, {}}, []int{2}},
		{sides{{Stranded: neighbour}, {Stranded: neighbour}}, nil},
		{sides{{Stranded: neighbour}, {}}, []int{3}},
		{sides{{Failed: 2, FailedAtNeighbours: 2}, {Failed: 9, FailedAtNeighbours: 1}}, []int{3}},
		{sides{{Failed: 13}, {Failed: 10}, {Failed: 12}}, nil},
		{sides{{Failed: 14}, {Failed: 10}, {Failed: 12}}, []int{4}},
		{sides{{Recovery: 5 * time.Second}, {Recovery: 8 * time.Second}, {Recovery: 12 * time.Second}}, nil},
		{sides{{Recovery: 6 * time.Second}, {Recovery: 8 * time.Second}, {Recovery: 12 * time.Second}}, []int{5}},
	} {
		if got := missedGoals(row(plan.Kill, each.figures)); !slices.Equal(got, each.want) {
			t.Errorf("case %d misses the goals %v, want %v", i, got, each.want)
		}
	}
}

func TestFaultsAreSummedByKind(t *testing.T) {
	better, worse := sides{{Failed: 1}, {Failed: 50}}, sides{{Failed: 9}, {Failed: 2}}
	if missedGoals(row(plan.Kill, better), row(plan.Partition, worse)) == nil {
		t.Error("one kind makes up for another")
	}
	alike := []Row{row(plan.Kill, better), row(plan.Kill, worse)}
	if table := TableOfKinds(alike); missedGoals(alike...) != nil || !strings.Contains(table, "10 / 52") {
		t.Errorf("faults of one kind are not summed:\n%s", table)
	}
}
