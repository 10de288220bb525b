package history

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"comparison/plan"
)

const (
	s        = time.Second
	conflict = 11
)

// In the example, block 1 opens two accounts. Block 2 has a private transfer whose client has given up, and block 3 a
// public transfer and an invalid one.
func example() *History {
	h := &History{Accounts: []string{"a", "b"}, Opening: "open", End: 60 * s, Calls: []*Call{
		{Action: Transfer, End: 1, Transaction: "private", Account: "a", Recipient: "b", Amount: 5, IsPrivate: true, Error: "late"},
		{Action: Transfer, End: 1, Transaction: "public", Account: "a", Recipient: "b", Amount: 7, Status: Status{3, valid}},
		{Action: Transfer, End: 1, Transaction: "invalid", Account: "a", Recipient: "b", Amount: 1, Status: Status{3, conflict}},
	}}
	for range 2 {
		h.Listeners = append(h.Listeners, &Listener{Events: []Event{{0, "private"}, {0, "public"}}, Blocks: []Block{
			{0, 0, nil}, {0, 1, []Transaction{{"open", valid}}}, {0, 2, []Transaction{{"private", valid}}},
			{0, 3, []Transaction{{"public", valid}, {"invalid", conflict}}}},
			PrivateBlocks: []PrivateBlock{{0, 0, nil}, {0, 1, nil}, {0, 2, []uint64{0}}, {0, 3, nil}}})
	}
	return h
}

func kindsOfMistakes(h *History) string {
	var kinds []string
	for _, mistake := range h.mistakes(h.replay()) {
		kinds = append(kinds, mistake.Kind)
	}
	return strings.Join(kinds, ", ")
}

func TestAnswersMustFitABlock(t *testing.T) {
	for call, want := range map[Call]string{
		{Action: List, Answer: ""}:                                   "",
		{Action: List, Answer: "a=-7 b=7", Shown: 3}:                 "",
		{Action: List, Answer: "a=0 b=0", Shown: 2}:                  "",
		{Action: List, Answer: "a=0 b=0", Shown: 3}:                  "stale list",
		{Action: List, Answer: "a=-8 b=8"}:                           "wrong list",
		{Action: List, Answer: "a=-7 b=0"}:                           "wrong list",
		{Action: List, IsPrivate: true, Answer: "a=-5 b=5"}:          "",
		{Action: List, IsPrivate: true, Answer: "a=-5"}:              "short private list",
		{Action: List, IsPrivate: true, Answer: "", Shown: 1}:        "short private list",
		{Action: List, IsPrivate: true, Answer: "a=0 b=0", Shown: 2}: StalePrivateList,
		{Action: List, IsPrivate: true, Answer: "a=-5 b=0"}:          MixedPrivateList,
		{Action: List, IsPrivate: true, Answer: "a=-5 b=7"}:          "wrong private list",
		{Action: List, IsPrivate: true, Error: "down", Shown: 3}:     "",
		{Action: Read, IsPrivate: true, Account: "b", Answer: "5"}:   "",
		{Action: Read, IsPrivate: true, Account: "b", Answer: "7"}:   "wrong private read",
		{Action: Read, IsPrivate: true, Account: "b", Shown: 1}:      "stale private read",
		{Action: Note, Transaction: "invalid", Status: Status{3, 0}}: "wrong commit status",
		{Action: Note, Transaction: "unknown"}:                       "wrong commit status",
	} {
		h := example()
		call.End = s
		h.Calls = append(h.Calls, &call)
		if got := kindsOfMistakes(h); got != want {
			t.Errorf("%+v: got %q, want %q", call, got, want)
		}
	}
}

func TestListenersGetEverythingOnce(t *testing.T) {
	for i, each := range []struct {
		change func(*Listener)
		want   string
	}{
		{func(l *Listener) { l.Blocks, l.Events = l.Blocks[:3], l.Events[:1] }, ""},
		{func(l *Listener) { l.Events = l.Events[:1] }, "missing event"},
		{func(l *Listener) { l.Events = l.Events[1:] }, "wrong event"},
		{func(l *Listener) { l.Events = append(l.Events, l.Events[1]) }, "wrong event"},
		{func(l *Listener) { l.Blocks = append(l.Blocks, l.Blocks[3]) }, "wrong block"},
		{func(l *Listener) { l.PrivateBlocks = l.PrivateBlocks[1:] }, "wrong private block"},
		{func(l *Listener) { l.Blocks[3].Transactions[1].Code = valid }, "wrong block"},
	} {
		h := example()
		each.change(h.Listeners[1])
		if got := kindsOfMistakes(h); got != each.want {
			t.Errorf("case %d: got %q, want %q", i, got, each.want)
		}
	}
}

func TestEachFaultPaysForItsOwnCalls(t *testing.T) {
	h := example()
	h.Episodes = []Episode{{Start: 10 * s, End: 15 * s, FailedPeers: []plan.Peer{{}}}, {Start: 30 * s, End: 32 * s}, {Start: 50 * s, End: 51 * s, GaveUp: 55 * s}}
	h.Crashes = []Time{31 * s}
	h.Calls = append(h.Calls,
		&Call{Start: 18 * s, End: 18 * s, Error: "refused", Peer: plan.Peer{IsTested: true}},
		&Call{Start: 18 * s, End: 78 * s, Error: "hangs beyond the next fault"},
		&Call{Start: 24 * s, End: 25 * s, Action: List},
		&Call{Start: 29 * s, End: 39 * s, Action: List},
		&Call{Start: 56 * s, End: 56 * s, Error: "fails during the repair"})
	want := []Figures{
		{Calls: 3, Failed: 2, FailedAtHealthy: 1, LateFailures: h.Calls[3:4], FailedAtNeighbours: 1, Outage: Round, Recovery: 4 * s},
		{Calls: 1, Outage: 10 * s, Recovery: 7 * s, Crashes: 1},
		{Recovery: 4 * s, Unhealed: 1},
	}
	if got := h.Figures(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestHealingNeedsQuietRounds(t *testing.T) {
	for call, want := range map[Call]bool{
		{Start: 16 * s, End: 17 * s}:                              true,
		{Start: 12 * s, End: 13 * s, Error: "long ago"}:           true,
		{Start: 16 * s, End: 17 * s, Error: "recent"}:             false,
		{Start: 16 * s, End: 17 * s, Action: List, Answer: "a=0"}: false,
		{Start: 12 * s}: false,
		{Start: 19 * s}: true,
	} {
		h := example()
		h.Calls = append(h.Calls, &call)
		if h.IsHealed(10*s, 20*s) != want {
			t.Errorf("%+v: want %v", call, want)
		}
	}
}

func TestLateFailuresNeedALeaderAndTimeToReact(t *testing.T) {
	h := &History{LeaderChanges: []LeaderChange{{0, "a", "a"}, {0, "b", "a"}, {0, "c", "a"}, {19 * s, "b", ""}, {20 * s, "b", "b"}, {21 * s, "c", "b"}}}
	for _, each := range []struct {
		failed string
		start  Time
		want   bool
	}{
		{"c", 12 * s, false}, {"c", 13 * s, true}, {"a", 13 * s, false}, {"c", 14 * s, false}, {"c", 19 * s, false},
		{"", 20 * s, false}, {"a", 21 * s, true},
	} {
		if h.isLateFailure(&Call{Start: each.start, Error: "late"}, Episode{Struck: 10 * s, FailedOrderer: each.failed}) != each.want {
			t.Errorf("%+v", each)
		}
	}
}

func TestOnlyHealthyPeersPause(t *testing.T) {
	h := example()
	h.Episodes = []Episode{{Start: 10 * s}}
	h.Listeners[0].Blocks[3].At, h.Listeners[1].Blocks[3].At, h.Listeners[1].Peer.Index = 11*s, 18*s, 1
	healthy := h.Figures()[0].Pause
	h.Episodes[0].FailedPeers = []plan.Peer{{Index: 1}}
	if failed := h.Figures()[0].Pause; healthy != 7*s || failed != 0 {
		t.Errorf("the pauses are %v and %v", healthy, failed)
	}
}
