package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	sampleInterval = 10 * time.Second
	// Linux reports CPU time in ticks of this many milliseconds.
	tickMilliseconds = 10

	maxGrowth = 1.15
	// Caches and write buffers are still filling in a shorter run.
	shortestRunForGrowth = 2 * time.Hour
)

// A sample has the figures of one interval. A figure is NaN if it is unknown, for example while a peer is stopped.
type sample struct {
	end       time.Duration
	latencies []time.Duration
	failures  int
	peers     map[string]usage
}

// The cache is the part of the memory that RocksDB fills slowly, up to its bound.
type usage struct{ memory, cache, files, disk, cpu float64 }

func takeSamples(running context.Context, members []*member, steady string, of *load) (samples []sample) {
	start, commits, failures := time.Now(), 0, 0
	for ticks := time.Tick(sampleInterval); running.Err() == nil; {
		taken := sample{end: (<-ticks).Sub(start), failures: -failures, peers: map[string]usage{}}
		of.mutex.Lock()
		taken.latencies = slices.Clone(of.latencies[commits:])
		for _, count := range of.failures {
			taken.failures += count
		}
		of.mutex.Unlock()
		commits += len(taken.latencies)
		failures += taken.failures
		for _, m := range members {
			used := m.usage(steady)
			if math.IsNaN(used.cache) && len(samples) > 0 {
				used.cache = samples[len(samples)-1].peers[m.name].cache
			}
			taken.peers[m.name] = used
		}
		samples = append(samples, taken)
	}
	return samples
}

// usage returns megabytes, and the milliseconds of CPU since the start of the process.
func (m *member) usage(steady string) usage {
	used := usage{memory: math.NaN(), files: math.NaN(), cpu: math.NaN()}
	_ = filepath.Walk(m.dataFolder(), func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			used.disk += float64(info.Size()) / 1e6
		}
		return nil
	})
	process := fmt.Sprintf("/proc/%d/", m.recorded("pids"))
	status, statusErr := os.ReadFile(process + "stat")
	files, filesErr := os.ReadDir(process + "fd")
	if statusErr != nil || filesErr != nil {
		return used
	}
	// The numbers of the fields are those of proc(5). The second one is a name in parentheses.
	fields := strings.Fields(string(status[strings.LastIndexByte(string(status), ')'):]))
	field := func(number int) float64 {
		value, _ := strconv.ParseFloat(fields[number-2], 64)
		return value
	}
	used.cpu = (field(14) + field(15)) * tickMilliseconds
	used.memory = field(24) * float64(os.Getpagesize()) / 1e6
	used.files = float64(len(files))
	if m.name == steady {
		used.cache = m.rocksDBCache()
	}
	return used
}

// rocksDBCache returns megabytes, or NaN if the peer does not answer.
func (m *member) rocksDBCache() float64 {
	response, err := (&http.Client{Timeout: sampleInterval / 2}).Get(m.metricsURL)
	if err != nil {
		return math.NaN()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	_, rest, _ := strings.Cut(string(text), "\ngrapevine_rocksdb_cache_bytes ")
	var bytes float64
	if _, err := fmt.Sscan(rest, &bytes); err != nil {
		return math.NaN()
	}
	return bytes / 1e6
}

// quantile returns seconds.
func quantile(durations []time.Duration, share float64) float64 {
	if len(durations) == 0 {
		return math.NaN()
	}
	return slices.Sorted(slices.Values(durations))[int(share*float64(len(durations)))].Seconds()
}

// average returns the mean memory without the cache and the mean open files after the first sample, and the CPU time
// for each transaction.
func average(samples []sample, peer string) (mean usage) {
	commits := 0
	for _, sample := range samples[1:] {
		mean.memory += (sample.peers[peer].memory - sample.peers[peer].cache) / float64(len(samples)-1)
		mean.files += sample.peers[peer].files / float64(len(samples)-1)
		commits += len(sample.latencies)
	}
	mean.cpu = (samples[len(samples)-1].peers[peer].cpu - samples[0].peers[peer].cpu) / float64(commits)
	return mean
}

// checkGrowth compares the CPU time with that of the reference, because a busier machine makes both peers slower.
func checkGrowth(samples []sample, peer, reference string) result {
	what := peer + " does not grow from the second quarter of the run to the last"
	quarter := len(samples) / 4
	if quarter < 2 {
		return result{what, notChecked, "the run is too short"}
	}
	second, last := samples[quarter:2*quarter], samples[3*quarter:]
	describe := func(name string) string {
		before, after := average(second, name), average(last, name)
		return fmt.Sprintf("%.0f to %.0f MB without RocksDB's cache, %.0f to %.0f open files, %.2f to %.2f ms of CPU for each transaction",
			before.memory, after.memory, before.files, after.files, before.cpu, after.cpu)
	}
	evidence := describe(peer) + "; Fabric's peer: " + describe(reference)
	if last[len(last)-1].end < shortestRunForGrowth {
		return result{what, notChecked, "the run is shorter than two hours: " + evidence}
	}
	before, after := average(second, peer), average(last, peer)
	slowdown := max(1, average(last, reference).cpu/average(second, reference).cpu)
	if max(after.memory/before.memory, after.files/before.files, after.cpu/before.cpu/slowdown) <= maxGrowth {
		return resultOf(what, evidence, nil)
	}
	return resultOf(what, "", errors.New(evidence))
}
