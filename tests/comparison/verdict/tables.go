package verdict

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"comparison/history"
	"comparison/plan"
)

type column struct {
	title string
	count count
}

var (
	calls              = column{"calls", func(f history.Figures) int { return f.Calls }}
	wrong              = column{"wrong answers", func(f history.Figures) int { return len(f.Mistakes) }}
	failedAtHealthy    = column{"failed at healthy peers", func(f history.Figures) int { return f.FailedAtHealthy }}
	failedAtFailed     = column{"failed at failed peers", func(f history.Figures) int { return f.Failed - f.FailedAtHealthy }}
	failedAtNeighbours = column{"failed at Fabric's peers", func(f history.Figures) int { return f.FailedAtNeighbours }}
	leaderless         = column{"of those without a leader", func(f history.Figures) int { return f.FailedLeaderless }}
	late               = column{"late failures", func(f history.Figures) int { return len(f.LateFailures) }}
	pause              = column{"longest pause, ms", func(f history.Figures) int { return int(f.Pause.Milliseconds()) }}
	outage             = column{"outage, s", func(f history.Figures) int { return int(math.Round(f.Outage.Seconds())) }}
	recovery           = column{"recovery, s", func(f history.Figures) int { return int(math.Round(f.Recovery.Seconds())) }}
	unhealed           = column{"not healed", func(f history.Figures) int { return f.Unhealed }}
	lists              = column{"private lists", func(f history.Figures) int { return f.Accounts.Lists + f.Offers.Lists }}
	sets               = column{"sets", func(f history.Figures) int { return f.Accounts.Sets + f.Offers.Sets }}

	gaps = []column{
		{"short lists of accounts", func(f history.Figures) int { return f.Accounts.ShortLists }},
		{"short lists of offers", func(f history.Figures) int { return f.Offers.ShortLists }},
		{"missed sets of accounts", func(f history.Figures) int { return f.Accounts.MissedSets }},
		{"missed sets of offers", func(f history.Figures) int { return f.Offers.MissedSets }},
	}
)

var columns = map[plan.Suite][]column{
	plan.General:    slices.Concat([]column{calls, wrong, failedAtHealthy, failedAtFailed, failedAtNeighbours, outage, recovery, unhealed}, gaps),
	plan.Spares:     {calls, wrong, failedAtHealthy, leaderless, late, pause, failedAtFailed, recovery, unhealed},
	plan.Partitions: slices.Concat([]column{lists, sets}, gaps, []column{wrong, failedAtHealthy, recovery, unhealed}),
}

// TableOfFaults returns Markdown with a line for each fault.
func TableOfFaults(rows []Row) string {
	var lines []string
	for _, row := range rows {
		lines = append(lines, line(row.Fault.String(), row))
	}
	return table(lines, rows)
}

// TableOfKinds returns Markdown with a line for each kind of fault that has occurred.
func TableOfKinds(rows []Row) string {
	var lines []string
	for _, kind := range plan.Kinds() {
		if alike := ofKind(rows, kind); len(alike) > 0 {
			lines = append(lines, line(fmt.Sprintf("%s (%d)", kind, len(alike)), alike...))
		}
	}
	return table(lines, rows)
}

func table(lines []string, rows []Row) string {
	if len(rows) == 0 {
		return ""
	}
	head := "| " + strings.Join(Sides[:len(rows[0].Sides)], " / ")
	for _, column := range columns[rows[0].Suite] {
		head += "\t| " + column.title
	}
	var text strings.Builder
	aligned := tabwriter.NewWriter(&text, 0, 0, 1, ' ', 0)
	fmt.Fprintf(aligned, "%s\t|\n%s|\n", head, strings.Repeat("|---\t", len(columns[rows[0].Suite])+1))
	fmt.Fprint(aligned, strings.Join(lines, ""), line(fmt.Sprintf("all (%d)", len(rows)), rows...))
	aligned.Flush()
	return text.String()
}

func line(title string, rows ...Row) string {
	sums := make([]history.Figures, len(rows[0].Sides))
	for _, row := range rows {
		for side, figures := range row.Sides {
			sums[side].Add(figures)
		}
	}
	text := "| " + title
	for _, column := range columns[rows[0].Suite] {
		var values []string
		for _, sum := range sums {
			values = append(values, fmt.Sprint(column.count(sum)))
		}
		text += "\t| " + strings.Join(values, " / ")
	}
	return text + "\t|\n"
}
