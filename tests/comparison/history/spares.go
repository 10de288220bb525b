package history

import (
	"slices"
	"time"

	"comparison/plan"
)

// ReactionTime is the time that a peer has to notice a fault, and to turn to a spare.
const ReactionTime = 2 * time.Second

// An orderer gives up its leader when that has been silent for at least this time.
const electionTimeout = 5 * time.Second

func (e Episode) isHealthy(peer plan.Peer) bool { return !slices.Contains(e.FailedPeers, peer) }

// isLateFailure says whether a spare could have saved a failed call.
func (h *History) isLateFailure(call *Call, e Episode) bool {
	return call.HasFailed() && e.isHealthy(call.Peer) && call.Start > e.Struck+ReactionTime && h.hasLeader(call.Start, e)
}

// hasLeader says whether all healthy orderers follow the same leader, which has not failed since its election.
func (h *History) hasLeader(at Time, e Episode) bool {
	latest := map[string]LeaderChange{}
	for _, change := range h.LeaderChanges {
		if change.Orderer == e.FailedOrderer {
			continue
		}
		if change.At <= at {
			latest[change.Orderer] = change
		} else if change.Leader == "" && change.At <= at+electionTimeout {
			return false
		}
	}
	leaders := map[string]bool{}
	for _, change := range latest {
		if change.Leader == "" || change.Leader == e.FailedOrderer && change.At < e.Struck {
			return false
		}
		leaders[change.Leader] = true
	}
	return len(leaders) <= 1
}

// pauseAt returns for how long one healthy peer had reported a block, and another had not.
func (h *History) pauseAt(block int, e Episode) Time {
	var arrivals []Time
	for _, l := range h.Listeners {
		if !e.isHealthy(l.Peer) {
			continue
		}
		if block < len(l.Blocks) {
			arrivals = append(arrivals, l.Blocks[block].At)
		} else if !l.IsRemoved {
			arrivals = append(arrivals, h.End)
		}
	}
	if len(arrivals) == 0 {
		return 0
	}
	return slices.Max(arrivals) - slices.Min(arrivals)
}
