package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	cpuGoal, bytesGoal, growthGoal = 0.5, 2, 2

	// A figure is nearly idle if it is below these at both peers.
	idleCPU, idleShare, idleBytes = 0.05, 0.02, 1e6
	idleReplayCPU                 = 0.01 // A replay of thousands of blocks can take less than idleCPU.
	// A ratio's divisor is at least this part of these bounds, so that it is never zero.
	minDivisor = 0.1

	secondsOfADay = 86400
)

// A line has a row's figures, which are nil if the run has failed.
type line struct {
	row
	own, reference *result
	cells          []string
	badness        float64 // This is the highest ratio, divided by its goal.
}

// ratio formats a ratio, and counts it for the line's place unless both figures are nearly idle.
func (l *line) ratio(own, other, idle, goal float64) string {
	if max(own, other) < idle {
		return "idle"
	}
	ratio := own / max(other, minDivisor*idle)
	l.badness = max(l.badness, ratio/goal)
	if ratio > goal {
		return fmt.Sprintf("**%.2f**", ratio)
	}
	return fmt.Sprintf("%.2f", ratio)
}

func (l *line) ratios(other *result, cpuGoal, bytesGoal float64) []string {
	idle := idleCPU
	if l.isTimed() {
		idle = max(idle, idleShare*float64(l.seconds))
	} else if l.operation == "replay" {
		idle = idleReplayCPU
	}
	// Reads have no ratio of their own, because Fabric's peer reads nothing at all in most rows.
	return []string{l.ratio(l.own.CPU, other.CPU, idle, cpuGoal),
		l.ratio(l.own.Read+l.own.Written, other.Read+other.Written, idleBytes, bytesGoal),
		l.ratio(l.own.Written, other.Written, idleBytes, bytesGoal)}
}

func (l *line) note() string {
	a, b := l.own, l.reference
	switch l.operation {
	case "purge":
		return fmt.Sprintf("a public commit took %.2f / %.2f s; the next %d s took %.0f / %.0f ms, and wrote %.1f / %.1f MB",
			a.PublicDelay, b.PublicDelay, l.seconds, a.Later.CPU*1e3, b.Later.CPU*1e3, a.Later.Written/1e6, b.Later.Written/1e6)
	case "expire":
		scale := secondsOfADay / float64(l.seconds) / 1e9
		return fmt.Sprintf("%.1f / %.1f GB written a day", a.Written*scale, b.Written*scale)
	case "replay", "listen":
		return fmt.Sprintf("%.0f / %.0f µs a block", a.CPU*1e6/float64(l.blocks()), b.CPU*1e6/float64(l.blocks()))
	case "idle":
		return ""
	}
	return fmt.Sprintf("%.2f / %.2f ms a call", a.CPU*1e3/float64(l.calls), b.CPU*1e3/float64(l.calls))
}

func report(lines []*line) {
	for _, l := range lines {
		ratios, growth := l.ratios(l.reference, cpuGoal, bytesGoal), ""
		if i := slices.IndexFunc(lines, func(small *line) bool { return small.name+",tenfold" == l.name }); i >= 0 {
			growth = strings.Join(l.ratios(lines[i].own, growthGoal, growthGoal), ", ")
		}
		l.cells = []string{l.name,
			fmt.Sprintf("%s (%.0f / %.0f)", ratios[0], l.own.CPU*1e3, l.reference.CPU*1e3),
			fmt.Sprintf("%.1f / %.1f", l.own.Read/1e6, l.reference.Read/1e6),
			fmt.Sprintf("%s (%.1f / %.1f)", ratios[2], l.own.Written/1e6, l.reference.Written/1e6), ratios[1], growth, l.note()}
	}
	slices.SortStableFunc(lines, func(a, b *line) int { return cmp.Compare(b.badness, a.badness) })
	fmt.Printf("Pairs are Grapevine / reference. Bold ratios miss their goal: %v for CPU, %v for bytes, %v for growth.\n\n",
		cpuGoal, bytesGoal, growthGoal)
	fmt.Println("| row | CPU (ms) | read (MB) | written (MB) | all bytes | growth: CPU, all bytes, written | note |\n|---|---|---|---|---|---|---|")
	for _, l := range lines {
		fmt.Println("|", strings.Join(l.cells, " | "), "|")
	}
}
