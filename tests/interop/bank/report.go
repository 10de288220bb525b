package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"math"
	"os"
	"strings"
	"time"
)

//go:embed report.html
var reportTemplate string

// The template's view box has room for a plot of this size and its labels.
const plotWidth, plotHeight = 1000, 110

type report struct {
	Title   string
	Results []result
	Faults  []fault
	Plots   []plot
	Ticks   []int
	minutes float64
}

// A fault's times are minutes since the start of the load.
type fault struct {
	Start, Length float64
	What          string
}

type plot struct {
	Title  string
	Top    float64
	Curves []curve
}

type curve struct {
	Name  string
	Path  string
	value func(sample) float64
}

// readFaults reads lines with a start and an end in Unix time, a tab, and a description.
func readFaults(file string, origin time.Time) (faults []fault, err error) {
	text, err := os.ReadFile(file)
	for line := range strings.SplitSeq(string(text), "\n") {
		var start, end float64
		times, what, _ := strings.Cut(line, "\t")
		if _, err := fmt.Sscan(times, &start, &end); err == nil {
			faults = append(faults, fault{(start - float64(origin.Unix())) / 60, max(end-start, 1) / 60, what})
		}
	}
	return faults, err
}

func (r *report) X(minutes float64) float64 { return math.Round(minutes/r.minutes*plotWidth*10) / 10 }
func (r *report) TickX(minute int) float64  { return r.X(float64(minute)) }

func (r *report) write(file string, members []*member, samples []sample) error {
	if len(samples) == 0 {
		return nil
	}
	r.minutes = samples[len(samples)-1].end.Minutes()
	for minute := 0; float64(minute) <= r.minutes; minute += int(roundUp(r.minutes / 13)) {
		r.Ticks = append(r.Ticks, minute)
	}
	ofPeers := func(value func(usage) float64) (curves []curve) {
		for _, m := range members {
			role, _ := os.ReadFile(m.folder + "/state/roles/" + m.name)
			curves = append(curves, curve{Name: m.name + " " + string(role), value: func(s sample) float64 { return value(s.peers[m.name]) }})
		}
		return curves
	}
	r.add("Throughput, per second", samples, []curve{
		{Name: "valid transactions", value: func(s sample) float64 { return float64(len(s.latencies)) / sampleInterval.Seconds() }},
		{Name: "failed calls", value: func(s sample) float64 { return float64(s.failures) / sampleInterval.Seconds() }},
	})
	r.add("Latency of a submit, in seconds", samples, []curve{
		{Name: "median", value: func(s sample) float64 { return quantile(s.latencies, 0.5) }},
		{Name: "90th percentile", value: func(s sample) float64 { return quantile(s.latencies, 0.9) }},
	})
	r.add("Resident memory, in MB", samples, ofPeers(func(u usage) float64 { return u.memory }))
	r.add("Open files", samples, ofPeers(func(u usage) float64 { return u.files }))
	r.add("Disk, in MB", samples, ofPeers(func(u usage) float64 { return u.disk }))
	var page bytes.Buffer
	if err := template.Must(template.New("").Parse(reportTemplate)).Execute(&page, r); err != nil {
		return err
	}
	return os.WriteFile(file, page.Bytes(), 0o644)
}

func (r *report) add(title string, samples []sample, curves []curve) {
	top := 1.0
	for _, curve := range curves {
		for _, sample := range samples {
			if value := curve.value(sample); value > top {
				top = roundUp(value)
			}
		}
	}
	for i, curve := range curves {
		var path strings.Builder
		command := "M"
		for _, sample := range samples {
			value := curve.value(sample)
			if math.IsNaN(value) {
				command = "M"
				continue
			}
			fmt.Fprintf(&path, "%s%g %.1f", command, r.X(sample.end.Minutes()), (1-value/top)*plotHeight)
			command = "L"
		}
		curves[i].Path = path.String()
	}
	r.Plots = append(r.Plots, plot{title, top, curves})
}

// roundUp returns the next number with one significant digit, and at least 1.
func roundUp(value float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(max(value, 1))))
	return math.Ceil(value/unit) * unit
}
