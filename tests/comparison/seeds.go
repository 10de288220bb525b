package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"comparison/history"
	"comparison/plan"
	"comparison/verdict"
)

// A comparison keeps the plan of a seed in RESULTS/SUITE-SEED, and each side's history and logs in a folder below that.
type comparison struct {
	results string
	sides   []string
}

func (c comparison) folderOf(p plan.Plan) string {
	return filepath.Join(c.results, fmt.Sprintf("%s-%d", p.Suite, p.Seed))
}

func (c comparison) runSeeds(plans []plan.Plan, jobs int) error {
	places := make(chan struct{}, jobs)
	return inParallel(plans, func(p plan.Plan) error {
		places <- struct{}{}
		defer func() { <-places }()
		if err := c.runSeed(p); err != nil {
			return fmt.Errorf("seed %d: %w", p.Seed, err)
		}
		return nil
	})
}

// Starting networks takes much CPU, so only one seed does it at a time.
var starting sync.Mutex

func (c comparison) runSeed(p plan.Plan) (err error) {
	starting.Lock()
	hasStarted := sync.OnceFunc(starting.Unlock)
	defer hasStarted()
	folder, clock := c.folderOf(p), newClock()
	if err := errors.Join(os.RemoveAll(folder), writeJSON(folder+"/plan.json", p)); err != nil {
		return err
	}
	if err := (network{p, folder}).do("make_identities"); err != nil {
		return err
	}
	var sides []*sideProcess
	defer func() {
		err = errors.Join(err, inParallel(sides, (*sideProcess).finish))
		var costs []string
		for _, side := range sides {
			costs = append(costs, side.cpuTime().Round(time.Second).String())
		}
		log.Printf("seed %d took %v, and of CPU %s", p.Seed, clock.now().Round(time.Second), strings.Join(costs, " / "))
	}()
	for _, name := range c.sides {
		side, err := startSide(network{p, filepath.Join(folder, name)})
		if err != nil {
			return err
		}
		sides = append(sides, side)
	}
	if areReady(sides) {
		hasStarted()
		conduct(p, sides)
	}
	return nil
}

// conduct starts the calls, and then each fault, on all sides at the same moment. It returns early if a side has ended.
func conduct(p plan.Plan, sides []*sideProcess) {
	takeStep(sides)
	for _, fault := range p.Faults {
		if !areReady(sides) {
			return
		}
		takeStep(sides)
		log.Printf("seed %d: %v", p.Seed, fault)
	}
	areReady(sides)
}

// A sideProcess prints a line when it is ready for a step, and takes the step when it reads one.
type sideProcess struct {
	command *exec.Cmd
	input   io.WriteCloser
	output  *bufio.Scanner
}

func startSide(n network) (*sideProcess, error) {
	command := exec.Command("unshare", "--net", "--pid", "--mount-proc", "--kill-child",
		inCheckout(networkScript), "host", os.Args[0], "side", n.folder)
	command.Env, command.Stderr = n.environment(), os.Stderr
	// Linux can share the CPU by sessions. Each peer has its own, so the clients and chaincodes must not share the caller's.
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	input, inputErr := command.StdinPipe()
	output, outputErr := command.StdoutPipe()
	if err := errors.Join(inputErr, outputErr); err != nil {
		return nil, err
	}
	return &sideProcess{command, input, bufio.NewScanner(output)}, command.Start()
}

// areReady waits for all sides. It returns false if one of them has ended.
func areReady(sides []*sideProcess) bool {
	for _, side := range sides {
		if !side.output.Scan() {
			return false
		}
	}
	return true
}

func takeStep(sides []*sideProcess) {
	for _, side := range sides {
		fmt.Fprintln(side.input)
	}
}

func (s *sideProcess) finish() error { return errors.Join(s.input.Close(), s.command.Wait()) }

func (s *sideProcess) cpuTime() time.Duration {
	return s.command.ProcessState.UserTime() + s.command.ProcessState.SystemTime()
}

// report prints the stored results of the seeds.
func (c comparison) report(plans []plan.Plan) (err error) {
	var all []verdict.Row
	for _, p := range plans {
		rows, seedErr := c.reportSeed(c.folderOf(p))
		all, err = append(all, rows...), errors.Join(err, seedErr)
	}
	if len(all) == 0 {
		return errors.Join(err, errors.New("no fault was compared"))
	}
	if len(plans) > 1 {
		fmt.Printf("All %d seeds\n\n%s\n", len(plans), verdict.TableOfKinds(all))
	}
	fmt.Print("No worse than the control\n\n")
	missedGoal := printGoals(verdict.Goals(all))
	fmt.Print("\nTargets\n\n")
	missedTarget := printGoals(verdict.Targets(all[0].Suite, all))
	return errors.Join(err, cmp.Or(missedGoal, missedTarget))
}

func printGoals(goals []verdict.Goal) (missed error) {
	for _, goal := range goals {
		result := "pass"
		if len(goal.Breaches) > 0 {
			result, missed = "FAIL", errMissedGoal
		}
		fmt.Printf("* %s: %s\n", result, goal.Name)
		for _, breach := range goal.Breaches {
			fmt.Println("  *", breach)
		}
	}
	return missed
}

// reportSeed returns both rows and an error if the seed has ended early.
func (c comparison) reportSeed(folder string) (rows []verdict.Row, err error) {
	var p plan.Plan
	if err := readJSON(folder+"/plan.json", &p); err != nil {
		return nil, err
	}
	var histories []*history.History
	for _, side := range c.sides {
		var stored history.History
		if err := readJSON(filepath.Join(folder, side, "history.json"), &stored); err != nil {
			return nil, err
		}
		if stored.Error != "" {
			err = errors.Join(err, fmt.Errorf("seed %d has ended early, on the side %q: %s", p.Seed, side, stored.Error))
		}
		histories = append(histories, &stored)
	}
	rows = verdict.Rows(p, histories)
	fmt.Printf("%v\n\n%s\n", p, verdict.TableOfFaults(rows))
	if err == nil && len(rows) < len(p.Faults) {
		err = fmt.Errorf("seed %d has ended early", p.Seed)
	}
	return rows, err
}
