// Costs searches for the workload in which Grapevine does worst beside Fabric's peer. README.md has the method.
package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

var (
	seed      = flag.Uint64("seed", 1, "draws the sample, or the inputs of --growth")
	only      = flag.String("only", "", "runs only the rows whose names contain this `text`")
	plan      = flag.Bool("plan", false, "prints the rows instead of running them")
	grow      = flag.Bool("tenfold", false, "also runs each named row at ten times the size, as a sample does")
	reference = flag.String("reference", os.Getenv("FABRIC_BIN")+"/peer", "compares with this `program`: Fabric's peer or another Grapevine")
	savedPath = flag.String("saved", "", "reuses the reference's figures in this `file`, and adds new ones")
	variables = flag.String("set", "", "gives GRAPEVINE these `variables`, as in 'A=1 B=2'")
	profiles  = flag.String("perf", "", "records GRAPEVINE's measured work with perf, into this `folder`")
	jobs      = flag.Int("jobs", 8, "keeps so many networks at a time, of which one computes")
	firstPort = flag.Int("ports", 23000, fmt.Sprint("gives each job ", portsOfANetwork, " ports from here on"))

	onlyGrowth = flag.Bool("growth", false, "runs the commands and HTTP routes at their usual size and at ten times that, instead of rows")
	usualShare = flag.Float64("size", 1, "multiplies the sizes of --growth")
)

func usage() {
	fmt.Fprintf(os.Stderr, "usage: bench/costs/run.sh [OPTION...] GRAPEVINE [ROW[,PROPERTY...]...]\n"+
		"Without rows, it draws a sample. The rows are:\n  %s\n", strings.Join(operations, " "))
	for _, name := range slices.Sorted(maps.Keys(namedRows)) {
		fmt.Fprintf(os.Stderr, "  %s: %s\n", name, namedRows[name])
	}
	flag.PrintDefaults()
}

func chooseLines(names []string) (lines []*line) {
	if len(names) == 0 {
		names, *grow = sample(*seed), true
	}
	for _, name := range names {
		r := parseRow(name)
		lines = append(lines, &line{row: r})
		if *grow && !r.tenfold {
			lines = append(lines, &line{row: parseRow(name + ",tenfold")})
		}
	}
	return slices.DeleteFunc(lines, func(l *line) bool { return !strings.Contains(l.name, *only) })
}

// runRow leaves the network's folder only after a failure.
func runRow(r row, program string, settings []string, ports int) *result {
	folder := must(os.MkdirTemp("", "costs"))
	current := &run{row: r, program: program, folder: folder, settings: slices.Concat(commonSettings, settings)}
	err := attempt(func() { current.execute(ports) })
	require(err == nil, "%s with %s: %w; the logs are in %s", r.name, program, err, folder)
	check(os.RemoveAll(folder))
	figures := current.result
	fmt.Fprintf(os.Stderr, "%s with %s: %.0f ms, %.1f MB read, %.1f MB written\n", r.name, program,
		figures.CPU*1e3, figures.Read/1e6, figures.Written/1e6)
	return &figures
}

func runLines(lines []*line, program string) {
	saved := loadResults(*savedPath)
	freePorts := make(chan int, *jobs)
	for job := range *jobs {
		freePorts <- *firstPort + job*portsOfANetwork
	}
	begin := func(work func(ports int)) {
		ports := <-freePorts
		go func() {
			if err := attempt(func() { work(ports) }); err != nil {
				fmt.Fprintln(os.Stderr, "FAILED:", err)
			}
			freePorts <- ports
		}()
	}
	for _, l := range lines {
		begin(func(ports int) { l.own = runRow(l.row, program, strings.Fields(*variables), ports) })
		key := *reference + " " + l.name
		if l.reference = saved.find(key); l.reference == nil {
			begin(func(ports int) {
				l.reference = runRow(l.row, *reference, nil, ports)
				saved.add(key, *l.reference)
			})
		}
	}
	for range *jobs {
		<-freePorts
	}
}

func benchmark() {
	require(flag.NArg() > 0 && *jobs > 0, "name a program, and at least one job; see --help")
	if *onlyGrowth {
		benchmarkGrowth(must(filepath.Abs(must(exec.LookPath(flag.Arg(0))))))
		return
	}
	lines := chooseLines(flag.Args()[1:])
	require(len(lines) > 0, "no row contains %q; --plan lists them", *only)
	if *plan {
		for _, l := range lines {
			fmt.Println(l.name)
		}
		return
	}
	require(os.Getenv("FABRIC_BIN") != "" && os.Getenv("FABRIC_CFG") != "", "set FABRIC_BIN and FABRIC_CFG to those of Fabric 3.1")
	must(exec.LookPath(*reference))
	runLines(lines, must(exec.LookPath(flag.Arg(0))))
	complete := slices.DeleteFunc(lines, func(l *line) bool { return l.own == nil || l.reference == nil })
	report(complete)
	require(len(complete) == len(lines), "%d rows have failed, and are not in the table", len(lines)-len(complete))
}

func main() {
	flag.Usage = usage
	flag.Parse()
	if err := attempt(benchmark); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
