package main

import (
	"errors"
	"fmt"
	"time"

	"comparison/plan"
)

// inject returns when the fault is over: a process is launched again, a link is back, or the last command has ended.
func (s *side) inject(fault plan.Fault) error {
	machines := names(fault.Peers)
	if fault.Orderer != "" {
		machines = []string{fault.Orderer}
	}
	switch fault.Kind {
	case plan.Kill, plan.KillAll, plan.KillOrderer:
		return s.restart(machines, "-KILL", fault.Duration)
	case plan.Restart:
		return s.restart(machines, "-TERM", fault.Duration)
	case plan.Freeze, plan.FreezeOrderer:
		err := s.doAt(machines, "signal", "-STOP")
		pause(fault.Duration)
		return errors.Join(err, s.doAt(machines, "signal", "-CONT"))
	case plan.LostVolume:
		return inParallel(fault.Peers, s.loseVolume)
	case plan.Partition, plan.LongPartition:
		return s.links.cut(names(s.plan.PeersOf(1)), names(s.plan.PeersOf(2)), fault.Duration)
	case plan.SlowLink:
		return s.links.slowDown(machines, fault.Kilobits, fault.Duration)
	case plan.ShortOrdererLoss, plan.LongOrdererLoss:
		return s.links.refuse(machines, s.plan.Orderers(), fault.Duration)
	case plan.MissedDeadlines:
		return inParallel(fault.Peers, func(peer plan.Peer) error { return s.bank.clients[peer].missDeadlines(fault.Duration) })
	case plan.KillChaincode:
		return s.deployment.serviceOf(fault.Peers[0]).kill(fault.Duration)
	case plan.FreezeChaincode:
		return s.deployment.serviceOf(fault.Peers[0]).freeze(fault.Duration)
	case plan.Upgrade:
		return s.define(s.deployment.approveUpgrade, fault.Phase)
	case plan.Collections:
		return s.define(s.deployment.approveCollections, fault.Phase)
	case plan.Admission:
		return s.readmit(fault)
	case plan.Configuration:
		return s.do("change_batch_size")
	case plan.Removal:
		s.bank.leave(fault.Peers)
		return s.doAt(machines, "stop", "-TERM")
	}
	return fmt.Errorf("there is no fault %q", fault.Kind)
}

func (s *side) restart(machines []string, signal string, downtime time.Duration) error {
	if err := s.doAt(machines, "stop", signal); err != nil {
		return err
	}
	pause(downtime)
	return s.doAt(machines, "start")
}

// define commits at the same phase on every side, because a new definition invalidates the transfers under way.
func (s *side) define(approve func() error, phase float64) error {
	if err := approve(); err != nil {
		return err
	}
	s.bank.clock.awaitPhase(phase)
	return s.deployment.commit()
}

// readmit takes the second organisation out of the collections for a while, so that it lacks the values of that time.
func (s *side) readmit(fault plan.Fault) error {
	if err := s.define(func() error { return s.deployment.approveFor(firstOrganisation) }, fault.Phase); err != nil {
		return err
	}
	pause(fault.Duration)
	return s.define(s.deployment.approve, fault.Phase)
}

func (s *side) loseVolume(peer plan.Peer) error {
	if err := s.do("stop", peer.String(), "-KILL"); err != nil {
		return err
	}
	s.bank.forgetShown(peer)
	return s.do("set_up_anew", peer.String(), s.deployment.serviceOf(peer).name)
}
