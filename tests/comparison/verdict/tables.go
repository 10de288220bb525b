package verdict

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"comparison/history"
	"comparison/plan"
)

var columns = []struct {
	title string
	value measure
}{
	{"calls", func(f history.Figures) float64 { return float64(f.Calls) }},
	{"wrong answers", func(f history.Figures) float64 { return float64(len(f.Mistakes)) }},
	{"failed calls", failed},
	{"at Fabric's peers", failedAtNeighbours},
	{"outage, s", func(f history.Figures) float64 { return f.Outage.Seconds() }},
	{"recovery, s", recovery},
	{"not healed", func(f history.Figures) float64 { return float64(f.Unhealed) }},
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
	for _, column := range columns {
		head += "\t| " + column.title
	}
	var text strings.Builder
	aligned := tabwriter.NewWriter(&text, 0, 0, 1, ' ', 0)
	fmt.Fprintf(aligned, "%s\t| noise\t|\n%s|\n", head, strings.Repeat("|---\t", len(columns)+2))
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
	for _, column := range columns {
		var values []string
		for _, sum := range sums {
			values = append(values, fmt.Sprintf("%.0f", column.value(sum)))
		}
		text += "\t| " + strings.Join(values, " / ")
	}
	_, _, noise := compare(rows, failed)
	return fmt.Sprintf("%s\t| %g\t|\n", text, noise)
}
