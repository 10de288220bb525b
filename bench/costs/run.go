package main

import (
	"fmt"
	"sync"
	"syscall"
)

const (
	keysForALostValue  = 100
	bytesBesideLost    = 40000 // A block with a lost value is as large as one with ten small transactions.
	maxVerifiedCalls   = 50
	fabricPurgeSpacing = 100 // Fabric's peer removes purged and expired values at every hundredth block.
)

var commonSettings = []string{
	// These restore the values of Fabric's sample file, which the interop network changes.
	"CORE_PEER_GOSSIP_STATE_ENABLED=false", "CORE_PEER_DELIVERYCLIENT_BLOCKGOSSIPENABLED=false",
	"CORE_CHAINCODE_EXECUTETIMEOUT=" + timeout.String(),
	"CORE_GRAPEVINE_BLOCKS_SCRUBINTERVAL=0s",
}

// machine is held by the one run that computes. Other runs may meanwhile start their peers, or wait for timers.
var machine sync.Mutex

type result struct {
	cost
	PublicDelay float64 // A public block behind the last purges has taken so many seconds.
	Later       cost    // The peer has used this in the seconds after purges.
}

// A run measures one row with one program, in a new network.
type run struct {
	row
	network
	result
	yieldMachine func()
}

func (r *run) execute(ports int) {
	r.settings = append(r.settings, fmt.Sprint("CORE_GRAPEVINE_SHAREDDATAFOLDER=", r.shared))
	if r.operation == "supply" && !r.private {
		r.settings = append(r.settings, "CORE_PEER_GOSSIP_STATE_ENABLED=true", "CORE_PEER_GOSSIP_STATE_CHECKINTERVAL=1s")
	}
	if r.operation == "listen" { // Fabric counts streams of chaincode events as calls of its gateway.
		r.settings = append(r.settings, fmt.Sprint("CORE_PEER_LIMITS_CONCURRENCY_GATEWAYSERVICE=", r.listeners+maxCalls))
	}
	r.hasEvents = r.data == "events" || r.data == "filtered"
	defer r.down()
	r.up(ports, r.users)
	r.startPeers()
	machine.Lock()
	r.yieldMachine = sync.OnceFunc(machine.Unlock)
	defer r.yieldMachine()
	map[string]func(){"read": r.readKeys, "list": r.listKeys, "write": r.write, "delete": r.remove, "purge": r.purge,
		"expire": r.expire, "supply": r.supply, "catchup": r.catchUp, "idle": r.idle,
		"replay": r.replay, "listen": r.listen, "connect": r.connect}[r.operation]()
	valid, all := r.measured.metric(`ledger_transaction_count.*"VALID"`), r.measured.metric("ledger_transaction_count")
	require(valid > 0 && valid == all, "only %d of %d transactions are valid", valid, all)
}

func (r *run) startPeers() {
	var settings []string
	if r.lost {
		settings = []string{"CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD=0s"}
	}
	r.join(r.measured, settings...)
	if r.operation == "supply" || r.operation == "catchup" && r.private || r.lost && r.isTimed() {
		r.join(r.other, settings...)
	}
	r.deploy(r.expiryBlocks() + divideUp(r.ledger, r.imported) - 1)
	if r.lost {
		for range divideUp(r.ledger, keysForALostValue) {
			r.order(block{r.lostWrite(), r.filler(bytesBesideLost)})
		}
		r.awaitCommits()
		for _, p := range r.peers { // The peers have given the values up, and get their usual threshold back.
			p.awaitQuiet()
			p.stop(syscall.SIGTERM)
			p.start()
		}
	}
	r.awaitReady()
}

func (r *run) span(first, count int) span {
	keys := span{First: first, Count: count, Bytes: r.bytes, Scattered: r.scattered}
	if r.operation == "expire" {
		keys.Collection = expiringCollection
	} else if r.private {
		keys.Collection = lastingCollection
	}
	return keys
}

// oldKeys spreads the calls evenly over the ledger. They overlap only if the ledger has too few keys.
func (r *run) oldKeys(call int) span {
	return r.span(call*(r.ledger-r.keys)/max(1, r.calls-1), r.keys)
}

func (r *run) newKeys(call int) span { return r.span(r.ledger+call*r.keys, r.keys) }

// prepareWrite makes a transaction that is not measured. Only private data needs a peer for that.
func (r *run) prepareWrite(holder *peer, keys span) *transaction {
	if r.private {
		return holder.call("write", keys)
	}
	return r.publicWrite(keys)
}

// fill imports the ledger's keys, with one transaction in each block.
func (r *run) fill() {
	for first := 0; first < r.ledger; first += r.imported {
		r.order(block{r.prepareWrite(r.measured, r.span(first, min(r.imported, r.ledger-first)))})
	}
	r.awaitCommits()
}

func (r *run) pad(blocks int) {
	for range blocks {
		r.order(block{r.filler(r.bytes)})
	}
}

// inBlocks makes a transaction for each of the row's calls, and passes them on block by block.
func (r *run) inBlocks(endorse func(call int) *transaction, next func(block)) {
	for first := 0; first < r.calls; first += r.block {
		transactions := make(block, min(r.block, r.calls-first))
		inParallel(len(transactions), func(i int) { transactions[i] = endorse(first + i) })
		next(transactions)
	}
}

func (r *run) awaitStatuses(transactions block) {
	inParallel(len(transactions), func(i int) { r.measured.awaitCommit(transactions[i]) })
}

func (r *run) submit(transactions block) {
	r.order(transactions)
	r.awaitStatuses(transactions)
}

func (r *run) measure(work func()) {
	r.measured.awaitQuiet()
	if *profiles != "" && r.program != *reference {
		defer r.measured.profile(*profiles + "/" + r.name + ".perf")()
	}
	r.cost = r.measured.costOf(work)
}

// verify applies the function read or absent to the first and the last key of some calls, among them the first and the last.
func (r *run) verify(p *peer, function string, keysOf func(call int) span) {
	count := min(r.calls, maxVerifiedCalls)
	inParallel(count, func(i int) {
		keys := keysOf(i * (r.calls - 1) / max(1, count-1))
		p.call(function, r.span(keys.First, 1))
		p.call(function, r.span(keys.First+keys.Count-1, 1))
	})
}
