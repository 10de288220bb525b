package verdict

import (
	"fmt"
	"slices"

	"comparison/history"
)

const (
	// A surplus counts if its probability between equal programs is below this. A verdict examines many sums.
	significance = 0.005
	// One unlucky choice of a server can cost a side so many calls.
	burst = 40
)

type count func(history.Figures) int

// surplusOf returns "" if chance explains the tested side's count. A few faults cannot be significant, so a count that
// is far above the worse control's is a surplus too.
func surplusOf(rows []Row, of count) string {
	tested, worst := 0, 0
	for _, row := range rows {
		counts := row.counts(of)
		tested, worst = tested+counts[0], worst+slices.Max(counts[1:])
	}
	if probability := chance(rows, of); probability < significance || tested > 2*worst+burst {
		_, control := compare(rows, of)
		return fmt.Sprintf("%d against %g in %d faults (p = %.2g)", tested, control, len(rows), probability)
	}
	return ""
}

// chance is an exact permutation test. If the programs were equal, any side of a fault could have been the tested one.
// It returns the share of those choices whose sum reaches the tested side's.
func chance(rows []Row, of count) (probability float64) {
	tested, ofSum := 0, []float64{1}
	for _, row := range rows {
		counts := row.counts(of)
		next := make([]float64, len(ofSum)+slices.Max(counts))
		for sum, share := range ofSum {
			for _, each := range counts {
				next[sum+each] += share / float64(len(counts))
			}
		}
		tested, ofSum = tested+counts[0], next
	}
	for _, share := range ofSum[tested:] {
		probability += share
	}
	return probability
}

func (r Row) counts(of count) (counts []int) {
	for _, side := range r.Sides {
		counts = append(counts, of(side))
	}
	return counts
}
