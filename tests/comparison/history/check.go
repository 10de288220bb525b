package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"comparison/plan"
)

// A Mistake is a wrong answer.
type Mistake struct {
	Start, End Time
	Peer       plan.Peer
	Kind       string
	Evidence   string
}

// A peer gives these kinds of wrong answer if it lists a key's previous value in the place of a missing one.
const (
	StalePrivateList = "stale private list"
	MixedPrivateList = "mixed private list"
)

type account struct {
	name      string
	isPrivate bool
}

// A chain is the result of replaying the valid transactions.
type chain struct {
	accounts  []string
	blocks    []Block
	states    []map[account]int // These are the balances after each block.
	statuses  map[string]Status
	events    []string
	writes    map[string]*Call // The key is the transaction's ID.
	firstSeen []Time           // Some listener had each block by this time.
	offers    offers
}

// mistakes compares all answers with the longest sequence of blocks that a listener has got.
func (h *History) mistakes(chain chain) (mistakes []Mistake) {
	for _, call := range h.Calls {
		if call.Error != "" || call.End == 0 {
			continue
		}
		if kind, evidence := chain.checkCall(call); kind != "" {
			mistakes = append(mistakes, Mistake{call.Start, call.End, call.Peer, kind, evidence})
		}
	}
	for _, listener := range h.Listeners {
		if at, kind, evidence := chain.checkListener(listener, h.End); kind != "" {
			mistakes = append(mistakes, Mistake{at, at, listener.Peer, kind, evidence})
		}
	}
	return mistakes
}

func (h *History) replay() chain {
	c := chain{accounts: h.Accounts, statuses: map[string]Status{}, writes: map[string]*Call{}, offers: offers{}}
	for _, listener := range h.Listeners {
		if inOrder := listener.blocksInOrder(); len(inOrder) > len(c.blocks) {
			c.blocks = inOrder
		}
	}
	for _, call := range h.Calls {
		if call.Transaction != "" {
			c.writes[call.Transaction] = call
		}
	}
	state := map[account]int{}
	for _, block := range c.blocks {
		for _, transaction := range block.Transactions {
			if _, isRepeated := c.statuses[transaction.ID]; isRepeated {
				continue
			}
			c.statuses[transaction.ID] = Status{block.Number, transaction.Code}
			if transaction.ID == h.Opening {
				for _, name := range h.Accounts {
					state[account{name, false}], state[account{name, true}] = 0, 0
				}
			} else if call := c.writes[transaction.ID]; call != nil && transaction.Code == valid {
				if call.Action != Transfer {
					c.offers.apply(call, block.Number, h.Lifetime)
					continue
				}
				state[account{call.Account, call.IsPrivate}] -= call.Amount
				state[account{call.Recipient, call.IsPrivate}] += call.Amount
				c.events = append(c.events, transaction.ID)
			}
		}
		c.states = append(c.states, maps.Clone(state))
		c.firstSeen = append(c.firstSeen, h.firstSeen(block))
	}
	return c
}

func (h *History) firstSeen(block Block) Time {
	at := block.At
	for _, listener := range h.Listeners {
		if block.Number < uint64(len(listener.Blocks)) {
			at = min(at, listener.Blocks[block.Number].At)
		}
	}
	return at
}

func (l *Listener) blocksInOrder() []Block {
	for i, block := range l.Blocks {
		if block.Number != uint64(i) {
			return l.Blocks[:i]
		}
	}
	return l.Blocks
}

// checkCall accepts the whole state after any block that is no older than what the peer has shown.
func (c chain) checkCall(call *Call) (kind, evidence string) {
	if call.Transaction != "" {
		if status, isKnown := c.statuses[call.Transaction]; !isKnown || status != call.Status {
			return "wrong commit status", fmt.Sprintf("%+v, but the blocks say %+v", call.Status, status)
		}
		return "", ""
	}
	if call.Action == ListOffers {
		return c.offers.check(call)
	}
	// Nearly every answer is of the shown block or the next, so the search begins there.
	shown := min(call.Shown, uint64(len(c.states)))
	isAnswer := func(state map[account]int) bool { return call.Answer == c.answer(call, state) }
	if slices.ContainsFunc(c.states[shown:], isAnswer) {
		return "", ""
	}
	if rows := len(strings.Fields(call.Answer)); call.Action == List && rows < len(c.accounts) {
		return "short " + call.Name(), fmt.Sprintf("%d of %d rows", rows, len(c.accounts))
	}
	for number, state := range slices.Backward(c.states[:shown]) {
		if isAnswer(state) {
			return "stale " + call.Name(), fmt.Sprintf("block %d, after block %d was reported", number, call.Shown)
		}
	}
	if call.Action == List && call.IsPrivate && c.hasOnlyFormerBalances(call) {
		return MixedPrivateList, fmt.Sprintf("the rows of %q are of different blocks", call.Answer)
	}
	return "wrong " + call.Name(), fmt.Sprintf("no block has %q", call.Answer)
}

func (c chain) answer(call *Call, state map[account]int) string {
	if len(state) == 0 {
		return ""
	}
	if call.Action == Read {
		return fmt.Sprint(state[account{call.Account, call.IsPrivate}])
	}
	var rows []string
	for _, name := range c.accounts {
		rows = append(rows, fmt.Sprintf("%s=%d", name, state[account{name, call.IsPrivate}]))
	}
	return strings.Join(rows, " ")
}

// checkListener returns only the first mistake, because the later ones follow from it.
func (c chain) checkListener(l *Listener, end Time) (at Time, kind, evidence string) {
	for i, block := range l.Blocks {
		if block.Number != uint64(i) || !slices.Equal(block.Transactions, c.blocks[i].Transactions) {
			return block.At, "wrong block", fmt.Sprintf("block %d is out of order, or differs between peers", block.Number)
		}
	}
	for i, block := range l.PrivateBlocks {
		if block.Number != uint64(i) {
			return block.At, "wrong private block", fmt.Sprintf("block %d is out of order", block.Number)
		}
	}
	for i, event := range l.Events {
		if i >= len(c.events) || event.Transaction != c.events[i] {
			return event.At, "wrong event", fmt.Sprintf("event %d is of transaction %s", i, event.Transaction)
		}
	}
	if len(l.Events) < len(c.events) {
		next := int(c.statuses[c.events[len(l.Events)]].Block)
		if l.isOverdue(next, end) {
			return l.Blocks[next].At, "missing event", fmt.Sprintf("none since block %d", next)
		}
	}
	return 0, "", ""
}
