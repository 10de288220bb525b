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
	// The patience for healing outlasts the samples' pullRetryThreshold and one reconnectInterval.
	patience = 90 * time.Second
	// A Fabric peer waits for that threshold at each block whose private data is lost, such as its own approvals.
	patienceAfterRepair = 4 * time.Minute
)

// A side is one network with its chaincodes and clients, in namespaces of its own.
type side struct {
	network
	links      links
	deployment deployment
	bank       *bank
}

func runSide(folder string) error {
	s := side{network: network{folder: folder}}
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
	}
	return s.bank.save(folder+"/history.json", err)
}

func (s *side) start() (err error) {
	if s.links, err = s.network.start(); err != nil {
		return err
	}
	if err := s.define(s.deployment.approveUpgrade, 0); err != nil {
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
	if !s.bank.awaitHealing(patience) {
		return errors.New("calls fail before the first fault")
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
	episode := history.Episode{Start: s.bank.clock.now()}
	err = s.inject(fault)
	episode.End = s.bank.clock.now()
	if isHealed = s.bank.awaitHealing(patience); !isHealed {
		episode.GaveUp, episode.Stranded = s.bank.clock.now(), s.bank.strandedPeers()
	}
	s.bank.locked(func() { s.bank.history.Episodes = append(s.bank.history.Episodes, episode) })
	return isHealed, err
}

// repair does what an operator would try, so that the next fault is not blamed for this one.
func (s *side) repair() error {
	if err := s.restart(names(s.plan.Peers), "-TERM", 0); err != nil {
		return err
	}
	if !s.bank.awaitHealing(patienceAfterRepair) {
		return errors.New("calls still fail after a restart of all peers")
	}
	return nil
}
