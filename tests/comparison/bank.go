package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"comparison/history"
	"comparison/plan"

	"github.com/hyperledger/fabric-gateway/pkg/client"
)

const (
	// A client uses a pair of its accounts again after as many rounds as it has accounts.
	accountsPerClient = 8
	// In so many rounds a client makes one single offer, and may purge it.
	purgeCycle = 4
	// A peer is stranded if its listener has got no block for this time.
	strandedAfter = 65 * time.Second
)

// A bank has a client at each peer, makes the same calls on every side, and records what the clients see.
type bank struct {
	plan    plan.Plan
	clients map[plan.Peer]*peerClient
	clock   clock
	calls   sync.WaitGroup

	mutex       sync.Mutex
	history     history.History
	shown       map[plan.Peer]uint64
	writesNotes bool
	isPurging   bool
	isStopped   bool
}

func newBank(p plan.Plan) *bank {
	b := &bank{plan: p, clients: map[plan.Peer]*peerClient{}, shown: map[plan.Peer]uint64{}, clock: newClock()}
	b.history.Lifetime = p.Lifetime
	for i := range accountsPerClient * len(p.Peers) {
		b.history.Accounts = append(b.history.Accounts, fmt.Sprintf("a%02d", i))
	}
	return b
}

func (b *bank) locked(action func()) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	action()
}

// open connects the clients, and opens the accounts as soon as every gateway knows enough endorsers.
func (b *bank) open(folder string, ports links) (err error) {
	arguments := client.WithArguments(append([]string{collectionName(0)}, b.history.Accounts...)...)
	for _, peer := range b.plan.Peers {
		if b.clients[peer], err = connect(folder, peer, ports[peer.String()]); err != nil {
			return err
		}
		endorses := func() bool {
			var proposal *client.Proposal
			if proposal, err = b.clients[peer].contract.NewProposal("note", client.WithArguments("", "any")); err == nil {
				_, err = proposal.Endorse()
			}
			return err == nil
		}
		if !poll(patience, endorses) {
			return fmt.Errorf("%v does not endorse: %w", peer, err)
		}
	}
	b.history.Opening, _, err = b.clients[b.plan.Peers[0]].submit("open", arguments)
	return err
}

func (b *bank) start() {
	b.locked(func() { b.clock = newClock() })
	for _, peer := range b.plan.Peers {
		b.listen(peer)
	}
	go func() {
		for round := 0; b.startRound(round); round++ {
			pause(time.Duration(round+1)*history.Round - b.clock.now())
		}
	}()
}

func (b *bank) listen(peer plan.Peer) {
	listener := &history.Listener{Peer: peer}
	b.history.Listeners = append(b.history.Listeners, listener)
	go b.clients[peer].followBlocks(func(block history.Block) {
		b.locked(func() {
			block.At = b.clock.now()
			listener.Blocks = append(listener.Blocks, block)
			b.shown[peer] = max(b.shown[peer], block.Number)
		})
	})
	go b.clients[peer].followPrivateBlocks(func(block history.PrivateBlock) {
		b.locked(func() {
			block.At = b.clock.now()
			listener.PrivateBlocks = append(listener.PrivateBlocks, block)
		})
	})
	go b.clients[peer].followEvents(func(block uint64, transaction string) {
		b.locked(func() {
			listener.Events = append(listener.Events, history.Event{At: b.clock.now(), Transaction: transaction})
			b.shown[peer] = max(b.shown[peer], block)
		})
	})
}

// startRound waits for no earlier call, so that a slow side gets as many as a fast one. The calls begin at random
// moments, which are the same on every side.
func (b *bank) startRound(round int) (isRunning bool) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	for i, listener := range b.history.Listeners {
		random := rand.New(rand.NewPCG(b.plan.Seed, uint64(round*len(b.plan.Peers)+i)))
		for _, call := range b.callsOf(i, round) {
			call.Peer = listener.Peer
			delay := time.Duration(random.Int64N(int64(history.Round)))
			go func() {
				pause(delay)
				b.locked(func() {
					if !listener.IsRemoved && !b.isStopped {
						b.startCall(call)
					}
				})
			}()
		}
	}
	return !b.isStopped
}

// callsOf returns the calls of one client in one round. It needs the mutex.
func (b *bank) callsOf(i, round int) []history.Call {
	accounts, first := b.history.Accounts, i*accountsPerClient+round/2*2%accountsPerClient
	calls := []history.Call{
		{Action: history.List},
		{Action: history.List, IsPrivate: true},
		{Action: history.Read, IsPrivate: true, Account: accounts[(7*round+i)%len(accounts)]},
	}
	if b.writesNotes {
		return append(calls, history.Call{Action: history.Note, Account: accounts[first]})
	}
	isWriter := !b.plan.HasOneWriter || b.plan.Peers[i].Organisation == 2
	// Two rounds in a row use the same pair of accounts, once in private and once in public.
	if isPrivate := (round+i)%2 == 0; isWriter || !isPrivate {
		calls = append(calls, history.Call{Action: history.Transfer, IsPrivate: isPrivate,
			Account: accounts[first], Recipient: accounts[first+1], Amount: round + 1})
	}
	if b.plan.Lifetime > 0 {
		calls = append(calls, history.Call{Action: history.ListOffers, IsPrivate: true})
		if isWriter {
			calls = append(calls, b.offerOf(i, round))
		}
	}
	return calls
}

// offerOf renews a client's standing offer, so that it never expires. A single offer shares its set with a renewal.
func (b *bank) offerOf(i, round int) history.Call {
	call := history.Call{Action: history.Offer, IsPrivate: true, Account: fmt.Sprint("standing", i), Amount: round + 1}
	single := fmt.Sprintf("single%d-%d", i, round/purgeCycle)
	if round%purgeCycle == 0 {
		call.Recipient = single
	} else if round%purgeCycle == purgeCycle-1 && b.isPurging {
		call.Action, call.Account = history.Purge, single
	}
	return call
}

// setPurging confines purges to faults. A Fabric peer that is behind waits for each set that a purge has trimmed, so
// steady purges could keep it behind for good.
func (b *bank) setPurging(isPurging bool) { b.locked(func() { b.isPurging = isPurging }) }

// startCall needs the mutex.
func (b *bank) startCall(call history.Call) {
	call.Start, call.Shown = b.clock.now(), b.shown[call.Peer]
	b.history.Calls = append(b.history.Calls, &call)
	b.calls.Go(func() {
		result := b.clients[call.Peer].perform(call)
		result.End = b.clock.now()
		b.locked(func() {
			call = result
			b.shown[call.Peer] = max(b.shown[call.Peer], call.Status.Block)
		})
	})
}

// forgetShown lets a peer that has lost its ledger answer from old blocks, until it reports a new one.
func (b *bank) forgetShown(peer plan.Peer) { b.locked(func() { b.shown[peer] = 0 }) }

func (b *bank) noteCrash() {
	b.locked(func() { b.history.Crashes = append(b.history.Crashes, b.clock.now()) })
}

// leave ends the calls at peers that will be removed, and lets running transfers end. The other peers may be too few
// for a transfer, so their clients write notes from now on.
func (b *bank) leave(peers []plan.Peer) {
	b.locked(func() {
		b.writesNotes = true
		for _, listener := range b.history.Listeners {
			listener.IsRemoved = slices.Contains(peers, listener.Peer)
		}
	})
	pause(history.SlowCall)
}

func (b *bank) awaitHealing(since, limit time.Duration) bool {
	return poll(limit, func() (isHealed bool) {
		b.locked(func() { isHealed = b.history.IsHealed(since, b.clock.now()) })
		return isHealed
	})
}

func (b *bank) strandedPeers() (stranded []plan.Peer) {
	isRecent := func(block history.Block) bool { return block.At > b.clock.now()-strandedAfter }
	b.locked(func() {
		for _, listener := range b.history.Listeners {
			if !listener.IsRemoved && !slices.ContainsFunc(listener.Blocks, isRecent) {
				stranded = append(stranded, listener.Peer)
			}
		}
	})
	return stranded
}

// stop lets the open calls end, and gives the listeners the time that the checker allows for an event.
func (b *bank) stop() {
	b.locked(func() { b.isStopped = true })
	b.calls.Wait()
	pause(history.SlowCall)
}

func (b *bank) save(path string, failure error) error {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.history.End = b.clock.now(); failure != nil {
		b.history.Error = failure.Error()
	}
	return writeJSON(path, &b.history)
}
