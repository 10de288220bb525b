package main

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

const quietShare = 0.03 // A peer that uses less of a core has finished its compactions.

// A cost has seconds of CPU, and the bytes of files, whether or not they reach the disk.
type cost struct{ CPU, Read, Written float64 }

// cpu reads the clock that clock_getcpuclockid(3) returns, which is finer than /proc.
func (p *peer) cpu() float64 {
	var used syscall.Timespec
	_, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(^p.process.Pid<<3|2), uintptr(unsafe.Pointer(&used)), 0)
	require(errno == 0, "%s has ended", p.name)
	return time.Duration(used.Nano()).Seconds()
}

func (p *peer) awaitQuiet() {
	p.await(func() {
		before := p.cpu()
		p.watch(pollInterval)
		require(p.cpu()-before < quietShare*pollInterval.Seconds(), "%s stays busy without calls", p.name)
	})
}

// counter returns the number after "name:" in a text, or zero.
func counter(text, name string) float64 {
	if match := regexp.MustCompile(name + `: ?(\d+)`).FindStringSubmatch(text); match != nil {
		return must(strconv.ParseFloat(match[1], 64))
	}
	return 0
}

// sockets returns the statistics of the peer's connections, by their addresses.
func (p *peer) sockets() map[string]string {
	sockets := map[string]string{}
	for line := range strings.SplitSeq(string(must(exec.Command("ss", "-tinpHO").Output())), "\n") {
		if strings.Contains(line, fmt.Sprintf("pid=%d,", p.process.Pid)) {
			sockets[fmt.Sprint(strings.Fields(line)[3:5])] = line
		}
	}
	return sockets
}

// costOf returns what the peer uses during some work, and afterwards until it is quiet.
func (p *peer) costOf(work func()) cost {
	readIO := func() string { return string(must(os.ReadFile(fmt.Sprintf("/proc/%d/io", p.process.Pid)))) }
	growth := func(before, after, name string) float64 { return counter(after, name) - counter(before, name) }
	sockets, before, cpu := p.sockets(), readIO(), p.cpu()
	work()
	p.awaitQuiet()
	after := readIO()
	used := cost{p.cpu() - cpu, growth(before, after, "rchar"), growth(before, after, "wchar")}
	// Linux counts read(2) and write(2) on sockets, which Go uses, but not Grapevine's recv(2) and send(2).
	if _, notGo := buildinfo.ReadFile(p.network.program); notGo == nil {
		for name, now := range p.sockets() {
			used.Read = max(0, used.Read-growth(sockets[name], now, "bytes_received"))
			used.Written = max(0, used.Written-growth(sockets[name], now, "bytes_acked"))
		}
	}
	return used
}

// profile records the peer with perf until the returned function is called.
func (p *peer) profile(file string) (stop func()) {
	perf := exec.Command("perf", "record", "--call-graph=dwarf", "-F", "499", "-o", file, "-p", strconv.Itoa(p.process.Pid))
	perf.Stderr = os.Stderr
	check(perf.Start())
	p.watch(time.Second) // perf needs a moment to attach.
	return func() {
		check(perf.Process.Signal(os.Interrupt))
		_ = perf.Wait() // perf ends with the signal that it got.
	}
}

// watch lets the peer run for a period, and fails at once if it ends.
func (p *peer) watch(period time.Duration) {
	select {
	case <-time.After(period):
	case <-p.running.Done():
	}
	require(p.running.Err() == nil, "%s has ended", p.name)
}
