package verdict

import (
	"fmt"
	"time"

	"comparison/history"
	"comparison/plan"
)

const maxPause = 3 * time.Second

// Targets returns what Grapevine is meant to achieve in a suite. They allow nothing for chance, and Fabric misses them.
func Targets(suite plan.Suite, rows []Row) (targets []Goal) {
	switch suite {
	case plan.Spares:
		return []Goal{
			{"no late failure", lateFailures(rows)},
			{"at most a third of the control's failed calls at healthy peers", aboveShare(rows, failedAtHealthy.count, 3)},
			{fmt.Sprintf("no pause of blocks above %v", maxPause), longPauses(rows)},
		}
	case plan.Partitions:
		for _, gap := range gaps {
			targets = append(targets, Goal{"no more " + gap.title + " than the control", aboveShare(rows, gap.count, 1)})
		}
		return targets
	}
	milliseconds := func(f history.Figures) int { return int(f.Recovery.Milliseconds()) }
	return []Goal{{"recovery in half of the control's time, in ms", aboveShare(rows, milliseconds, 2)}}
}

func aboveShare(rows []Row, of count, divisor float64) []string {
	if tested, control := compare(rows, of); tested > control/divisor {
		return []string{fmt.Sprintf("%.0f against %.1f", tested, control)}
	}
	return nil
}

func lateFailures(rows []Row) (breaches []string) {
	for _, row := range rows {
		if calls := row.Sides[0].LateFailures; len(calls) > 0 {
			first, reason := calls[0], calls[0].Error
			if reason == "" {
				reason = fmt.Sprint("validation code ", first.Status.Code)
			}
			breaches = append(breaches, fmt.Sprintf("%v: %d, the first a %s at %v in second %.1f of the history: %s",
				row, len(calls), first.Name(), first.Peer, first.Start.Seconds(), reason))
		}
	}
	return breaches
}

func longPauses(rows []Row) (breaches []string) {
	for _, row := range rows {
		if pause := row.Sides[0].Pause; pause > maxPause {
			breaches = append(breaches, fmt.Sprintf("%v: %.1f s", row, pause.Seconds()))
		}
	}
	return breaches
}
