// Package verdict compares the figures of the sides, and prints them.
package verdict

import (
	"fmt"
	"slices"

	"comparison/history"
	"comparison/plan"
)

// Sides names the networks of a seed. The last one is optional, and repeats the control to show the noise.
var Sides = []string{"tested", "control", "repeat"}

// A Row has the figures of one fault, in the order of Sides.
type Row struct {
	Seed  uint64
	Fault plan.Fault
	Sides []history.Figures
}

// Rows returns the faults that every side has gone through.
func Rows(p plan.Plan, histories []*history.History) (rows []Row) {
	for _, fault := range p.Faults {
		rows = append(rows, Row{Seed: p.Seed, Fault: fault})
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

func Goals(rows []Row) []Goal {
	return []Goal{
		{"no wrong answer where the control gives none", wrongAnswers(rows)},
		{"no crashed chaincode or lasting outage where the control has none", breakdowns(rows)},
		{"no Fabric peer worse off", append(strandedNeighbours(rows), surplus(rows, failedAtNeighbours)...)},
		{"no kind of fault with more failed calls, beyond the noise", surplus(rows, failed)},
		{"recovery in half of the control's time", slowRecovery(rows)},
	}
}

func wrongAnswers(rows []Row) (breaches []string) {
	for _, row := range rows {
		reported := map[string]bool{}
		for _, mistake := range row.Sides[0].Mistakes {
			hasKind := func(f history.Figures) bool {
				return slices.ContainsFunc(f.Mistakes, func(other history.Mistake) bool { return other.Kind == mistake.Kind })
			}
			if !reported[mistake.Kind] && row.onlyTested(hasKind) {
				breaches = append(breaches, fmt.Sprintf("%v: %s at %v (%s)", row, mistake.Kind, mistake.Peer, mistake.Evidence))
			}
			reported[mistake.Kind] = true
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

func surplus(rows []Row, count measure) (breaches []string) {
	for _, kind := range plan.Kinds() {
		if tested, control, noise := compare(ofKind(rows, kind), count); tested > control+noise {
			breaches = append(breaches, fmt.Sprintf("%s: %g failed calls against %g, with a noise of %g", kind, tested, control, noise))
		}
	}
	return breaches
}

func slowRecovery(rows []Row) []string {
	if tested, control, _ := compare(rows, recovery); tested > control/2 {
		return []string{fmt.Sprintf("%.1f s against %.1f s", tested, control)}
	}
	return nil
}

type measure func(history.Figures) float64

func failed(f history.Figures) float64             { return float64(f.Failed) }
func failedAtNeighbours(f history.Figures) float64 { return float64(f.FailedAtNeighbours) }
func recovery(f history.Figures) float64           { return f.Recovery.Seconds() }

// compare sums up the tested side, the mean of the controls, and their difference. The difference is taken fault by
// fault, because that of two sums is often near 0 by chance.
func compare(rows []Row, of measure) (tested, control, noise float64) {
	for _, row := range rows {
		first, second := of(row.Sides[1]), of(row.Sides[len(row.Sides)-1])
		tested += of(row.Sides[0])
		control += (first + second) / 2
		noise += max(first, second) - min(first, second)
	}
	return tested, control, noise
}

func ofKind(rows []Row, kind plan.Kind) []Row {
	return slices.DeleteFunc(slices.Clone(rows), func(row Row) bool { return row.Fault.Kind != kind })
}
