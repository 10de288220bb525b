package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"comparison/history"
	"comparison/plan"
)

const (
	// The patience for healing outlasts the samples' pullRetryThreshold, one reconnectInterval and one reconciliation.
	patience = 150 * time.Second
	// A recovered server has this time to get calls again, before it is needed as the spare of another.
	spareRest = 10 * time.Second
	// A Fabric peer waits for that threshold at each block whose private data is lost, such as its own approvals.
	patienceAfterRepair = 4 * time.Minute
)

// A side is one network with its chaincodes and clients, in namespaces of its own.
type side struct {
	network
	links      links
	deployment deployment
	bank       *bank

	failedFollowers int
}

func runSide(folder string) error {
	s := side{folder: folder}
	if err := readJSON(filepath.Join(folder, "../plan.json"), &s.plan); err != nil {
		return err
	}
	if os.Getppid() != 1 {
		return errors.New("a side changes the firewall, so it runs only in the namespaces that run.sh makes")
	}
	s.bank = newBank(s.plan)
	s.deployment = deployment{network: s.network, onCrash: s.bank.noteCrash}
	err := s.start()
	if err == nil {
		err = s.followPlan()
		changes, logErr := s.leaderChanges()
		s.bank.history.LeaderChanges, err = changes, errors.Join(err, logErr)
	}
	return s.bank.save(folder+"/history.json", err)
}

func (s *side) start() (err error) {
	if s.links, err = s.network.start(); err != nil {
		return err
	}
	if err := s.define(s.deployment.approveUpgrade); err != nil {
		return err
	}
	return s.bank.open(s.folder, s.links)
}

func (s *side) followPlan() error {
	steps := bufio.NewScanner(os.Stdin)
	awaitOtherSides := func() bool {
		fmt.Println("ready")
		return steps.Scan()
	}
	if !awaitOtherSides() {
		return nil
	}
	s.bank.start()
	defer s.bank.stop()
	if !s.bank.awaitHealing(s.bank.clock.now(), patience) {
		return errors.New("calls fail before the first fault; if they time out, the machine is overloaded")
	}
	for i, fault := range s.plan.Faults {
		if !awaitOtherSides() {
			return nil
		}
		isHealed, err := s.goThrough(fault)
		if err == nil && !isHealed && i < len(s.plan.Faults)-1 {
			err = s.repair()
		}
		if err != nil {
			return fmt.Errorf("%v: %w", fault, err)
		}
	}
	awaitOtherSides()
	return nil
}

func (s *side) goThrough(fault plan.Fault) (isHealed bool, err error) {
	now := s.bank.clock.now()
	episode := history.Episode{Start: now, Struck: now, FailedPeers: fault.FailedPeers()}
	s.bank.setPurging(true)
	err = s.inject(fault, &episode)
	s.bank.setPurging(false)
	episode.End = s.bank.clock.now()
	if isHealed = s.awaitHealing(fault); !isHealed {
		episode.GaveUp, episode.Stranded = s.bank.clock.now(), s.bank.strandedPeers()
	}
	s.bank.locked(func() { s.bank.history.Episodes = append(s.bank.history.Episodes, episode) })
	return isHealed, err
}

// awaitHealing also waits for what successful calls do not show, so that the next fault is the only one.
func (s *side) awaitHealing(fault plan.Fault) bool {
	since := s.bank.clock.now()
	if !s.bank.awaitHealing(since, patience) {
		return false
	}
	if fault.Kind == plan.LongPartition {
		// A missing value fails only the calls that read it, so all accounts must have had their turn.
		pause(accountsPerClient * history.Round)
	}
	if s.plan.HasSpares && fault.Kind != plan.Removal {
		if s.do("await_spares") != nil {
			return false
		}
		pause(since + spareRest - s.bank.clock.now())
	}
	return s.bank.awaitHealing(since, patience)
}

// repair does what an operator would try, so that the next fault is not blamed for this one.
func (s *side) repair() error {
	if err := s.restart(names(s.plan.Peers), "-TERM", func() {}); err != nil {
		return err
	}
	if !s.bank.awaitHealing(s.bank.clock.now(), patienceAfterRepair) {
		return errors.New("calls still fail after a restart of all peers")
	}
	return nil
}
