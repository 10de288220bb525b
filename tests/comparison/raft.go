package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"comparison/history"
	"comparison/plan"
)

// The orderers' logs give the exact times of elections, and reading them costs less than polling metrics.
var leaderChange = regexp.MustCompile(`(\d{4}-\d\d-\d\d [\d:.]+) UTC .*Raft leader changed: \d+ -> (\d+)`)

// leaderChanges returns nothing unless the network has a Raft cluster.
func (s *side) leaderChanges() (changes []history.LeaderChange, err error) {
	if !s.plan.HasRaftCluster() {
		return nil, nil
	}
	for _, orderer := range s.plan.Orderers() {
		text, err := os.ReadFile(filepath.Join(s.folder, "logs", orderer+".log"))
		if err != nil {
			return nil, err
		}
		for _, match := range leaderChange.FindAllStringSubmatch(string(text), -1) {
			at, err := time.Parse(time.DateTime, match[1])
			if err != nil {
				return nil, err
			}
			change := history.LeaderChange{At: at.Sub(s.bank.clock.start), Orderer: orderer}
			if match[2] != "0" {
				change.Leader = "orderer" + match[2]
			}
			changes = append(changes, change)
		}
	}
	slices.SortStableFunc(changes, func(a, b history.LeaderChange) int { return int(a.At - b.At) })
	return changes, nil
}

// ordererOf returns the name of the orderer that a fault strikes on this side.
func (s *side) ordererOf(fault plan.Fault) (string, error) {
	if !s.plan.HasRaftCluster() {
		return fault.Orderer, nil
	}
	changes, err := s.leaderChanges()
	for _, change := range slices.Backward(changes) {
		if change.Leader != change.Orderer {
			continue
		}
		if fault.Orderer == plan.Leader {
			return change.Leader, nil
		}
		// Peers move away from a failed orderer, so the followers take turns.
		followers := slices.DeleteFunc(s.plan.Orderers(), func(name string) bool { return name == change.Leader })
		s.failedFollowers++
		return followers[s.failedFollowers%len(followers)], nil
	}
	return "", errors.Join(err, errors.New("the orderers' logs name no leader"))
}
