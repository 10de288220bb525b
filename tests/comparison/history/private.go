package history

import (
	"fmt"
	"slices"
	"strings"
)

// Gaps count what the clients have not got of one collection.
type Gaps struct {
	Lists, ShortLists int // A short list lacks a row that has existed throughout.
	Sets, MissedSets  int // Each listener is due the private set of each valid transaction.
}

func (g *Gaps) add(other Gaps) {
	g.Lists += other.Lists
	g.ShortLists += other.ShortLists
	g.Sets += other.Sets
	g.MissedSets += other.MissedSets
}

// A version is a value that was written in one block, and expires or is purged in another.
type version struct {
	value            string
	written, removed uint64
}

// offers has the versions of each key, in the order of their blocks.
type offers map[string][]version

func (o offers) apply(call *Call, block uint64, lifetime int) {
	switch call.Action {
	case Offer:
		for key := range strings.FieldsSeq(call.Account + " " + call.Recipient) {
			o[key] = append(o[key], version{fmt.Sprint(call.Amount), block, block + uint64(lifetime) + 1})
		}
	case Purge:
		for i, each := range o[call.Account] {
			o[call.Account][i].removed = min(each.removed, block)
		}
	}
}

// lasting returns the keys that exist after each block from the first to the last.
func (o offers) lasting(first, last uint64) (keys []string) {
	for key, versions := range o {
		gap := first
		for _, each := range versions {
			if each.written <= gap {
				gap = max(gap, each.removed)
			}
		}
		if gap > last {
			keys = append(keys, key)
		}
	}
	return keys
}

// check accepts missing rows and replaced values, because Fabric does not wait for data that is about to expire.
func (o offers) check(call *Call) (kind, evidence string) {
	for key, value := range call.rows() {
		i := slices.IndexFunc(o[key], func(each version) bool { return each.value == value })
		if i < 0 {
			return "wrong offer", fmt.Sprintf("no block has %s=%s", key, value)
		}
		// Fabric 3.1 sometimes goes on listing a value that was written and purged in the same block.
		if removed := o[key][i].removed; removed <= call.Shown && removed > o[key][i].written {
			return "expired or purged offer", fmt.Sprintf("block %d has removed %s=%s, and block %d was reported", removed, key, value, call.Shown)
		}
	}
	return "", ""
}

func (c Call) rows() map[string]string {
	rows := map[string]string{}
	for row := range strings.FieldsSeq(c.Answer) {
		key, value, _ := strings.Cut(row, "=")
		rows[key] = value
	}
	return rows
}

func (c chain) hasOnlyFormerBalances(call *Call) bool {
	rows := call.rows()
	for _, name := range c.accounts {
		if !slices.ContainsFunc(c.states, func(state map[account]int) bool { return fmt.Sprint(state[account{name, true}]) == rows[name] }) {
			return false
		}
	}
	return len(strings.Fields(call.Answer)) == len(c.accounts)
}

// newestAt returns the number of the newest block that any listener had got.
func (c chain) newestAt(at Time) uint64 {
	count, _ := slices.BinarySearch(c.firstSeen, at+1)
	return uint64(max(1, count) - 1)
}

// countList expects the rows that have existed from before the fault until a round after the answer. A peer that is
// further behind may answer from the block that it has reported.
func (c chain) countList(call *Call, faultStart Time, figures *Figures) {
	if call.Error != "" || call.End == 0 {
		return
	}
	gaps, first := &figures.Accounts, min(call.Shown, c.newestAt(faultStart))
	var expected []string
	switch {
	case call.Action == ListOffers:
		gaps, expected = &figures.Offers, c.offers.lasting(first, c.newestAt(call.End+Round))
	case call.Action != List || !call.IsPrivate:
		return
	case first < uint64(len(c.states)) && len(c.states[first]) > 0:
		expected = c.accounts
	}
	gaps.Lists++
	if rows := call.rows(); slices.ContainsFunc(expected, func(key string) bool { return rows[key] == "" }) {
		gaps.ShortLists++
	}
}

// countSets also takes a set for missed if the peer has reported its block to other listeners only.
func (c chain) countSets(call *Call, h *History, figures *Figures) {
	status, isCommitted := c.statuses[call.Transaction]
	if call.Transaction == "" || !isCommitted || status.Code != valid || !call.IsPrivate || call.Action == Purge {
		return
	}
	gaps, number := &figures.Accounts, int(status.Block)
	if call.Action == Offer {
		gaps = &figures.Offers
	}
	position := slices.Index(c.blocks[number].Transactions, Transaction{call.Transaction, valid})
	for _, l := range h.Listeners {
		hasBlock := number < len(l.PrivateBlocks)
		if !hasBlock && !l.isOverdue(number, h.End) {
			continue
		}
		gaps.Sets++
		if !hasBlock || !slices.Contains(l.PrivateBlocks[number].Sets, uint64(position)) {
			gaps.MissedSets++
		}
	}
}

// isOverdue says whether the peer's other streams should have this block by now.
func (l *Listener) isOverdue(block int, now Time) bool {
	return !l.IsRemoved && block < len(l.Blocks) && l.Blocks[block].At+SlowCall <= now
}
