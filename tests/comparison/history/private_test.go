package history

import (
	"fmt"
	"testing"
)

// Block n comes in second 10n, and a fault begins after block 1. The offer "kept" is renewed in time, "purged" is
// removed by block 3, and "old" expires with block 4.
func exampleWithOffers() *History {
	l := &Listener{}
	h := &History{Lifetime: 3, Listeners: []*Listener{l}, Episodes: []Episode{{Start: 15 * s}}, End: 60 * s}
	for i, call := range []*Call{
		{Action: Offer, Account: "kept", Recipient: "old"},
		{Action: Offer, Account: "purged"},
		{Action: Offer, Account: "new"},
		{Action: Purge, Account: "purged"},
		{Action: Offer, Account: "kept"},
	} {
		at, number := Time(10*i)*s, uint64(i)
		call.Start, call.End, call.IsPrivate, call.Amount, call.Transaction, call.Status.Block = at, at, true, i, fmt.Sprint(i), number
		h.Calls = append(h.Calls, call)
		l.Blocks = append(l.Blocks, Block{at, number, []Transaction{{call.Transaction, valid}}})
		l.PrivateBlocks = append(l.PrivateBlocks, PrivateBlock{at, number, []uint64{0}})
	}
	return h
}

func TestListsHaveLastingOffersAndNoRemovedOnes(t *testing.T) {
	for _, each := range []struct {
		at      Time
		shown   uint64
		answer  string
		short   int
		mistake string
	}{
		{25 * s, 2, "kept=0 old=0 purged=1", 0, ""},
		{25 * s, 2, "kept=0 new=2 old=0", 1, ""},
		{35 * s, 1, "kept=0 old=0", 0, ""},
		{35 * s, 3, "kept=0", 1, ""},
		{45 * s, 4, "kept=4", 0, ""},
		{45 * s, 4, "new=2", 1, ""},
		{45 * s, 2, "kept=0 old=0 purged=1", 0, ""},
		{45 * s, 3, "kept=0 purged=1", 0, "expired or purged offer"},
		{45 * s, 4, "kept=0", 0, "expired or purged offer"},
		{45 * s, 4, "kept=9", 0, "wrong offer"},
	} {
		h := exampleWithOffers()
		h.Calls = append(h.Calls, &Call{Action: ListOffers, Start: each.at, End: each.at, Shown: each.shown, Answer: each.answer})
		if got, mistake := h.Figures()[0].Offers, kindsOfMistakes(h); got.Lists != 1 || got.ShortLists != each.short || mistake != each.mistake {
			t.Errorf("%+v: got %+v and %q", each, got, mistake)
		}
	}
}

func TestListenersMissSetsAndBlocks(t *testing.T) {
	h := exampleWithOffers()
	l := h.Listeners[0]
	for missed, change := range []func(){
		func() {},
		func() { l.PrivateBlocks[2].Sets = nil },
		func() { l.PrivateBlocks = l.PrivateBlocks[:4] },
	} {
		change()
		if got := h.Figures()[0].Offers; got != (Gaps{Sets: 2, MissedSets: missed}) {
			t.Errorf("got %+v, want %d missed sets", got, missed)
		}
	}
	if h.IsHealed(0, h.End) {
		t.Error("a side is healed although its listener is behind")
	}
}

func TestAccountsHaveTheirOwnGaps(t *testing.T) {
	h := example()
	h.Episodes = []Episode{{}}
	h.Listeners[0].Blocks[0].Transactions = []Transaction{{}} // A configuration has no ID, just as a query.
	h.Listeners[1].PrivateBlocks[2].Sets = nil
	for _, answer := range []string{"", "a=-5", "a=0 b=0"} {
		h.Calls = append(h.Calls, &Call{Action: List, IsPrivate: true, End: s, Shown: 3, Answer: answer})
	}
	if got := h.Figures()[0].Accounts; got != (Gaps{Lists: 3, ShortLists: 2, Sets: 2, MissedSets: 1}) {
		t.Errorf("got %+v", got)
	}
}
