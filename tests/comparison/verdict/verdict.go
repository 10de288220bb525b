// Package verdict compares the figures of the sides, and prints them.
package verdict

import (
	"fmt"
	"slices"

	"comparison/history"
	"comparison/plan"
)

// Sides names the networks of a seed. The last one is optional, and repeats the control to show what chance does.
var Sides = []string{"tested", "control", "repeat"}

// A Row has the figures of one fault, in the order of Sides.
type Row struct {
	Seed  uint64
	Suite plan.Suite
	Fault plan.Fault
	Sides []history.Figures
}

// Rows returns the faults that every side has gone through.
func Rows(p plan.Plan, histories []*history.History) (rows []Row) {
	for _, fault := range p.Faults {
		rows = append(rows, Row{Seed: p.Seed, Suite: p.Suite, Fault: fault})
	}
	for _, side := range histories {
		figures := side.Figures()
		rows = rows[:min(len(rows), len(figures))]
		for i := range rows {
			rows[i].Sides = append(rows[i].Sides, figures[i])
		}
	}
	return rows
}

func (r Row) String() string { return fmt.Sprintf("seed %d, %v", r.Seed, r.Fault) }

// onlyTested says whether the tested side has something that no control has.
func (r Row) onlyTested(has func(history.Figures) bool) bool {
	return has(r.Sides[0]) && !slices.ContainsFunc(r.Sides[1:], has)
}

// A Goal is reached if it has no breaches.
type Goal struct {
	Name     string
	Breaches []string
}

// Goals returns the checks that the tested side is no worse than the controls.
func Goals(rows []Row) []Goal {
	return []Goal{
		{"no wrong answer at a tested peer, and none at Fabric's where the control gives none", wrongAnswers(rows)},
		{"no crashed chaincode or lasting outage where the control has none", breakdowns(rows)},
		{"no Fabric peer worse off", append(strandedNeighbours(rows), surplus(rows, failedAtNeighbours)...)},
		{"no surplus of failed calls", surplus(rows, failedAtHealthy, failedAtFailed)},
		{"no surplus of short lists or missed sets", surplus(rows, gaps...)},
	}
}

func wrongAnswers(rows []Row) (breaches []string) {
	for _, row := range rows {
		reported := map[string]bool{}
		for _, mistake := range row.Sides[0].Mistakes {
			hasKind := func(f history.Figures) bool {
				return slices.ContainsFunc(f.Mistakes, func(other history.Mistake) bool { return other.Kind == mistake.Kind })
			}
			if !reported[mistake.Kind] && (mistake.Peer.IsTested || row.onlyTested(hasKind)) {
				breaches = append(breaches, fmt.Sprintf("%v: %s at %v (%s)", row, mistake.Kind, mistake.Peer, mistake.Evidence))
				reported[mistake.Kind] = true
			}
		}
	}
	return breaches
}

func breakdowns(rows []Row) (breaches []string) {
	for _, row := range rows {
		if row.onlyTested(func(f history.Figures) bool { return f.Crashes > 0 }) {
			breaches = append(breaches, fmt.Sprintf("%v: a chaincode has crashed", row))
		}
		if row.onlyTested(func(f history.Figures) bool { return f.Unhealed > 0 }) {
			breaches = append(breaches, fmt.Sprintf("%v: calls went on failing", row))
		}
	}
	return breaches
}

func strandedNeighbours(rows []Row) (breaches []string) {
	for _, row := range rows {
		for _, peer := range row.Sides[0].Stranded {
			if !peer.IsTested && row.onlyTested(func(f history.Figures) bool { return slices.Contains(f.Stranded, peer) }) {
				breaches = append(breaches, fmt.Sprintf("%v: %v gets no blocks", row, peer))
			}
		}
	}
	return breaches
}

// surplus examines each kind of fault, so that none makes up for another, and all faults together.
func surplus(rows []Row, columns ...column) (breaches []string) {
	for _, column := range columns {
		examine := func(title string, some []Row) {
			if text := surplusOf(some, column.count); text != "" {
				breaches = append(breaches, fmt.Sprintf("%s, %s: %s", title, column.title, text))
			}
		}
		for _, kind := range plan.Kinds() {
			examine(string(kind), ofKind(rows, kind))
		}
		examine("all", rows)
	}
	return breaches
}

// compare sums up the tested side, and the mean of the controls.
func compare(rows []Row, of count) (tested, control float64) {
	for _, row := range rows {
		tested += float64(of(row.Sides[0]))
		control += float64(of(row.Sides[1])+of(row.Sides[len(row.Sides)-1])) / 2
	}
	return tested, control
}

func ofKind(rows []Row, kind plan.Kind) []Row {
	return slices.DeleteFunc(slices.Clone(rows), func(row Row) bool { return row.Fault.Kind != kind })
}
