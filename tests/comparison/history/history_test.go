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
			{0, 3, []Transaction{{"public", valid}, {"invalid", conflict}}}}})
	}
	return h
}

func kindsOfMistakes(h *History) string {
	var kinds []string
	for _, mistake := range h.Mistakes() {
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
	h.Episodes = []Episode{{Start: 10 * s, End: 15 * s}, {Start: 30 * s, End: 32 * s}, {Start: 50 * s, End: 51 * s, GaveUp: 55 * s}}
	h.Crashes = []Time{31 * s}
	h.Calls = append(h.Calls,
		&Call{Start: 18 * s, End: 18 * s, Error: "refused", Peer: plan.Peer{IsTested: true}},
		&Call{Start: 18 * s, End: 78 * s, Error: "hangs beyond the next fault"},
		&Call{Start: 24 * s, End: 25 * s, Action: List},
		&Call{Start: 29 * s, End: 39 * s, Action: List},
		&Call{Start: 56 * s, End: 56 * s, Error: "fails during the repair"})
	want := []Figures{
		{Calls: 3, Failed: 2, FailedAtNeighbours: 1, Outage: Round, Recovery: 4 * s},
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
