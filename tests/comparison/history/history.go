// Package history holds what the clients of one network saw, and finds the wrong answers in it. It excuses nothing.
package history

import (
	"time"

	"comparison/plan"
)

// Time counts from the first round of calls.
type Time = time.Duration

const (
	// In each Round, a client makes each of its calls once, at a random moment.
	Round = 2 * time.Second
	// SlowCall is the duration from which a successful call counts as an outage.
	SlowCall = 5 * time.Second
)

type Action string

const (
	List     Action = "list"
	Read     Action = "read"
	Transfer Action = "transfer"
	// A Note is a write that needs only one organisation. It changes no account.
	Note Action = "note"
	// An Offer sets Account, and any Recipient, to Amount in the collection that expires. It reads nothing.
	Offer      Action = "offer"
	Purge      Action = "purge"
	ListOffers Action = "offers"
)

type Call struct {
	Peer       plan.Peer
	Action     Action
	IsPrivate  bool
	Start, End Time   // End is 0 while the call is open.
	Shown      uint64 // The peer had reported this block to its client before the call.

	Account   string `json:",omitempty"`
	Recipient string `json:",omitempty"`
	Amount    int    `json:",omitempty"`

	Error       string `json:",omitempty"`
	Answer      string `json:",omitempty"`
	Transaction string `json:",omitempty"`
	Status      Status
}

// HasFailed includes invalid transactions. Clients share no accounts, so only a lagging endorser causes a conflict.
func (c Call) HasFailed() bool { return c.Error != "" || c.Status.Code != valid }

func (c Call) Name() string {
	if c.IsPrivate {
		return "private " + string(c.Action)
	}
	return string(c.Action)
}

const valid = 0

type Status struct {
	Block uint64
	Code  int32
}

type Transaction struct {
	ID   string
	Code int32
}

type Block struct {
	At           Time
	Number       uint64
	Transactions []Transaction
}

type Event struct {
	At          Time
	Transaction string
}

// A PrivateBlock says which of its transactions came with private data, by their positions.
type PrivateBlock struct {
	At     Time
	Number uint64
	Sets   []uint64
}

// A Listener has followed one peer from block 0 on, and has resumed from its checkpoints.
type Listener struct {
	Peer          plan.Peer
	Blocks        []Block
	PrivateBlocks []PrivateBlock
	Events        []Event
	IsRemoved     bool
}

// An Episode is one fault, and the time until the next.
type Episode struct {
	Start, End    Time // These are the limits of the fault itself.
	Struck        Time // The fault was in effect by this time.
	FailedPeers   []plan.Peer
	FailedOrderer string
	GaveUp        Time // Calls still failed at this time, or it is 0.
	Stranded      []plan.Peer
}

// A LeaderChange says which orderer one of Raft's orderers takes for the leader from now on, if any.
type LeaderChange struct {
	At              Time
	Orderer, Leader string
}

type History struct {
	Accounts      []string // They are sorted, and exist both in public and in private.
	Opening       string   // This transaction has opened them with a balance of 0.
	Lifetime      int      // This is the blockToLive of the offers.
	LeaderChanges []LeaderChange
	Calls         []*Call
	Listeners     []*Listener
	Episodes      []Episode
	Crashes       []Time // A chaincode has ended by itself at these times.
	End           Time
	Error         string // The run has ended early for this reason.
}
