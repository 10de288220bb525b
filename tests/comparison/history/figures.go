package history

import (
	"slices"
	"strings"
	"time"

	"comparison/plan"
)

const (
	// A quietTime has every kind of call at every peer.
	quietTime  = 3 * Round
	resolution = 100 * time.Millisecond
)

// Figures say what faults have cost the clients.
type Figures struct {
	Calls, Failed      int
	FailedAtHealthy    int
	FailedLeaderless   int // These are among the calls at healthy peers.
	FailedAtNeighbours int
	LateFailures       []*Call
	Pause              Time // A healthy peer was behind another for at most so long.
	Accounts, Offers   Gaps
	Outage             Time // A call at some peer failed or was slow for so long.
	Recovery           Time // The outage ended so long after the fault.
	Unhealed, Crashes  int
	Mistakes           []Mistake
	Stranded           []plan.Peer
}

func (f *Figures) Add(other Figures) {
	f.Calls += other.Calls
	f.Failed += other.Failed
	f.FailedAtNeighbours += other.FailedAtNeighbours
	f.FailedAtHealthy += other.FailedAtHealthy
	f.FailedLeaderless += other.FailedLeaderless
	f.LateFailures = append(f.LateFailures, other.LateFailures...)
	f.Pause = max(f.Pause, other.Pause)
	f.Accounts.add(other.Accounts)
	f.Offers.add(other.Offers)
	f.Outage += other.Outage
	f.Recovery += other.Recovery
	f.Unhealed += other.Unhealed
	f.Crashes += other.Crashes
	f.Mistakes = append(f.Mistakes, other.Mistakes...)
	f.Stranded = append(f.Stranded, other.Stranded...)
}

// Figures returns an entry for each episode.
func (h *History) Figures() []Figures {
	if len(h.Episodes) == 0 {
		return nil
	}
	calls := make([][]*Call, len(h.Episodes))
	for _, call := range h.Calls {
		if i := h.episodeOf(call.Start, call.End); i >= 0 {
			calls[i] = append(calls[i], call)
		}
	}
	chain := h.replay()
	var all []Figures
	for i, episode := range h.Episodes {
		all = append(all, h.measure(episode, calls[i], chain))
	}
	for block, at := range chain.firstSeen {
		// A block that is under way when a peer fails belongs to that fault.
		if i := h.episodeOf(at, at+Round); i >= 0 {
			all[i].Pause = max(all[i].Pause, h.pauseAt(block, h.Episodes[i]))
		}
	}
	// Calls may fail while the network forms, but a wrong answer or a crash counts even then.
	for _, mistake := range h.mistakes(chain) {
		all[max(0, h.episodeOf(mistake.Start, mistake.End))].Add(Figures{Mistakes: []Mistake{mistake}})
	}
	for _, at := range h.Crashes {
		all[max(0, h.episodeOf(at, at))].Crashes++
	}
	return all
}

// episodeOf returns -1 before the first fault. A fault also gets the calls that it interrupts, unless they hung before.
func (h *History) episodeOf(start, end Time) int {
	for i, episode := range slices.Backward(h.Episodes) {
		if episode.Start <= min(end, start+SlowCall) {
			return i
		}
	}
	return -1
}

func (h *History) measure(e Episode, calls []*Call, chain chain) Figures {
	figures := Figures{Stranded: e.Stranded}
	disturbed := map[Time]bool{}
	for _, call := range calls {
		if e.GaveUp > 0 && call.Start > e.GaveUp {
			continue
		}
		figures.Calls++
		chain.countList(call, e.Start, &figures)
		chain.countSets(call, h, &figures)
		if h.isLateFailure(call, e) {
			figures.LateFailures = append(figures.LateFailures, call)
		}
		from, to := call.Start, call.End
		if call.HasFailed() {
			// A failed call stands for the round of which it is the middle.
			from, to = call.Start-Round/2, call.Start+Round/2
			figures.Failed++
			if e.isHealthy(call.Peer) {
				figures.FailedAtHealthy++
				if !h.hasLeader(call.Start, e) {
					figures.FailedLeaderless++
				}
			}
			if !call.Peer.IsTested {
				figures.FailedAtNeighbours++
			}
		} else if to-from < SlowCall {
			continue
		}
		for step := from / resolution; step < to/resolution; step++ {
			disturbed[step] = true
		}
		figures.Recovery = max(figures.Recovery, to-e.End)
	}
	figures.Outage = Time(len(disturbed)) * resolution
	if e.GaveUp > 0 {
		figures.Unhealed, figures.Recovery = 1, e.GaveUp-e.End
	}
	return figures
}

// IsHealed says whether all calls have succeeded for some rounds, after the given time and after the last trouble.
// The listeners for private data must have caught up too.
func (h *History) IsHealed(since, now Time) bool {
	if slices.ContainsFunc(h.Listeners, func(l *Listener) bool { return l.isOverdue(len(l.PrivateBlocks), now) }) {
		return false
	}
	for _, call := range h.Calls {
		isShort := call.End > 0 && call.Action == List && len(strings.Fields(call.Answer)) < len(h.Accounts)
		if call.HasFailed() || isShort || call.End-call.Start >= SlowCall {
			since = max(since, call.Start)
		}
	}
	return now > since+quietTime && !slices.ContainsFunc(h.Calls, func(call *Call) bool {
		return call.End == 0 && call.Start > since && call.Start <= since+quietTime
	})
}
