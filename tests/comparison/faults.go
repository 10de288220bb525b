package main

import (
	"errors"
	"fmt"

	"comparison/history"
	"comparison/plan"
)

// inject returns when the fault is over: a process is launched again, a link is back, or the last command has ended.
func (s *side) inject(fault plan.Fault, episode *history.Episode) (err error) {
	machines := names(fault.Peers)
	if fault.Orderer != "" {
		if episode.FailedOrderer, err = s.ordererOf(fault); err != nil {
			return err
		}
		machines = []string{episode.FailedOrderer}
	}
	hold := func() {
		episode.Struck = s.bank.clock.now()
		pause(fault.Duration)
	}
	switch fault.Kind {
	case plan.Kill, plan.KillAll, plan.KillOrderer:
		return s.restart(machines, "-KILL", hold)
	case plan.Restart:
		return s.restart(machines, "-TERM", hold)
	case plan.Freeze, plan.FreezeOrderer:
		err := s.doAt(machines, "signal", "-STOP")
		hold()
		return errors.Join(err, s.doAt(machines, "signal", "-CONT"))
	case plan.Isolate, plan.IsolateOrderer:
		return s.links.isolate(machines, hold)
	case plan.LostVolume:
		return inParallel(fault.Peers, s.loseVolume)
	case plan.Partition, plan.LongPartition:
		return s.links.cut(names(s.plan.PeersOf(1)), names(s.plan.PeersOf(2)), hold)
	case plan.SlowLink:
		return s.links.slowDown(machines, fault.Kilobits, hold)
	case plan.ShortOrdererLoss, plan.LongOrdererLoss:
		return s.links.refuse(machines, s.plan.Orderers(), hold)
	case plan.MissedDeadlines:
		return inParallel(fault.Peers, func(peer plan.Peer) error { return s.bank.clients[peer].missDeadlines(fault.Duration) })
	case plan.KillChaincode:
		return s.deployment.serviceOf(fault.Peers[0]).kill(fault.Duration)
	case plan.FreezeChaincode:
		return s.deployment.serviceOf(fault.Peers[0]).freeze(fault.Duration)
	case plan.Upgrade:
		return s.define(s.deployment.approveUpgrade)
	case plan.Collections:
		return s.define(s.deployment.approveCollections)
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

func (s *side) restart(machines []string, signal string, hold func()) error {
	if err := s.doAt(machines, "stop", signal); err != nil {
		return err
	}
	hold()
	return s.doAt(machines, "start")
}

func (s *side) define(approve func() error) error {
	if err := approve(); err != nil {
		return err
	}
	return s.deployment.commit()
}

// readmit takes the second organisation out of the collections for a while, so that it lacks the values of that time.
func (s *side) readmit(fault plan.Fault) error {
	if err := s.define(func() error { return s.deployment.approveFor(firstOrganisation) }); err != nil {
		return err
	}
	pause(fault.Duration)
	return s.define(s.deployment.approve)
}

func (s *side) loseVolume(peer plan.Peer) error {
	if err := s.do("stop", peer.String(), "-KILL"); err != nil {
		return err
	}
	s.bank.forgetShown(peer)
	return s.do("set_up_anew", peer.String(), s.deployment.serviceOf(peer).name)
}
