package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

const (
	// Ten times the input may take so many times the CPU and the memory. A flat probe has a goal of its own.
	linearGoal, flatGoal, memoryGoal = 15, 3, 10
	// Less CPU than this is mostly noise, so it counts as this much.
	minGrowthCPU = 0.02
)

// probeNetwork returns the demand of each probe that succeeds. It leaves the network's folder only after a failure.
func probeNetwork(program string, scale int) map[string]demand {
	size, folder := drawSizes(*seed, scale), must(os.MkdirTemp("", "growth"))
	fmt.Fprintf(os.Stderr, "%+v in %s\n", size, folder)
	public, private := span{Count: 1, Bytes: 200}, span{Collection: "c1", Count: 1, Bytes: 200}
	n := &devNetwork{program: program, folder: folder, variables: map[string]string{"$": "$", "WORK": folder,
		"KEY": writeInputs(folder, size, *seed), "WRITTEN": public.key(0), "ORGANISATIONS": fmt.Sprint(size.organisations),
		"PUBLIC": string(must(json.Marshal(public))), "PRIVATE": string(must(json.Marshal(private))),
		"NETWORK": "--port 0 --folder network --couchdb --chaincode costs= --chaincode bare="}}
	n.variables["READ"] = fmt.Sprintf(`{"Args":["read",%q]}`, n.variables["PUBLIC"])
	for i := range size.chaincodes {
		n.variables["NETWORK"] += fmt.Sprintf(" --chaincode idle%d=", i)
	}
	demands, failures := map[string]demand{}, 0
	run := func(probes []probe) {
		for _, p := range probes {
			if err := attempt(func() { demands[p.line] = n.measure(p.line) }); err != nil {
				fmt.Fprintf(os.Stderr, "FAILED: %s: %v\n", p.line, err)
				failures++
			}
		}
	}
	defer n.stop()
	n.start()
	run(loadingProbes)
	n.variables["LOAD"] = n.transactionOf("state load bare documents.json")
	for i := range size.transactions {
		n.variables["TX"] = n.transactionOf("chaincode invoke costs write " + []string{"$PUBLIC", "$PRIVATE"}[i%2])
	}
	n.execute("chaincode invoke costs write $PRIVATE")
	n.dev.awaitQuiet()
	run(slices.Concat(runningProbes...))
	n.stop()
	n.variables["LEDGERS"] = n.variables["FABRIC_CFG_PATH"] + "/data/ledgersData"
	run(stoppedProbes)
	if failures == 0 {
		check(os.RemoveAll(folder))
	}
	return demands
}

// commandsBelow lists the commands without subcommands, as the program's help names them.
func commandsBelow(program string, words ...string) (commands []string) {
	help := string(must(exec.Command(program, append(words, "--help")...).Output()))
	for _, list := range regexp.MustCompile(`(?m)^(?:For \w+|Subcommands|Available Commands):\n(?:  .*\n)+`).FindAllString(help, -1) {
		for _, name := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]+) `).FindAllStringSubmatch(list, -1) {
			commands = append(commands, commandsBelow(program, append(slices.Clone(words), name[1])...)...)
		}
	}
	if commands == nil {
		return []string{strings.Join(words, " ")}
	}
	return commands
}

func reportGrowth(probes []probe, usual, tenfold map[string]demand) {
	cpu := func(p probe) float64 {
		return max(tenfold[p.line].cpu, minGrowthCPU) / max(usual[p.line].cpu, minGrowthCPU)
	}
	memory := func(p probe) float64 { return tenfold[p.line].memory / usual[p.line].memory }
	goal := func(p probe) float64 { return map[bool]float64{true: flatGoal, false: linearGoal}[p.isFlat] }
	badness := func(p probe) float64 { return max(cpu(p)/goal(p), memory(p)/memoryGoal) }
	cell := func(growth, goal, small, large float64) string {
		mark := map[bool]string{true: "**"}[growth > goal]
		return fmt.Sprintf("%s%.1f%s (%.0f, %.0f)", mark, growth, mark, small, large)
	}
	slices.SortStableFunc(probes, func(a, b probe) int { return cmp.Compare(badness(b), badness(a)) })
	fmt.Printf("Pairs are the usual size and ten times that. Bold growth misses its goal, which is %d for memory.\n\n", memoryGoal)
	fmt.Println("| command or route | growth of CPU (ms) | its goal | growth of memory (MB) |\n|---|---|---|---|")
	for _, p := range probes {
		a, b := usual[p.line], tenfold[p.line]
		fmt.Printf("| `%s` | %s | %v | %s |\n", p.line, cell(cpu(p), goal(p), a.cpu*1e3, b.cpu*1e3), goal(p),
			cell(memory(p), memoryGoal, a.memory/1e6, b.memory/1e6))
	}
}

// benchmarkGrowth compares the program with itself, at the usual size and at ten times that.
func benchmarkGrowth(program string) {
	probes := slices.Concat(loadingProbes, slices.Concat(runningProbes...), stoppedProbes)
	unmeasured := slices.DeleteFunc(commandsBelow(program), func(command string) bool {
		runs := func(p probe) bool { return strings.HasPrefix(p.line+" ", command+" ") }
		return slices.Contains(sizeless, command) || slices.ContainsFunc(probes, runs)
	})
	usual, tenfold := probeNetwork(program, 1), probeNetwork(program, 10)
	count := len(probes)
	probes = slices.DeleteFunc(probes, func(p probe) bool { return usual[p.line] == demand{} || tenfold[p.line] == demand{} })
	reportGrowth(probes, usual, tenfold)
	fmt.Printf("\nThese commands have no probe: %s.\n", strings.Join(unmeasured, ", "))
	require(len(probes) == count, "%d probes have failed, and are not in the table", count-len(probes))
}
