package main

import (
	"slices"
	"syscall"
	"time"
)

// settlingTime lets both programs ask once for all lost values, and clean up after the import.
const settlingTime = 80 * time.Second

func (r *run) duration() time.Duration { return time.Duration(r.seconds) * time.Second }

func (r *run) readKeys() {
	r.fill()
	r.measure(func() { inParallel(r.calls, func(i int) { r.measured.call("read", r.oldKeys(i)) }) })
}

// connect reads like readKeys, but with a new connection for each call.
func (r *run) connect() {
	r.fill()
	r.measure(func() {
		inParallel(r.calls, func(i int) {
			fresh := *r.measured
			fresh.connection = fresh.dial()
			defer fresh.connection.Close()
			fresh.call("read", r.oldKeys(i))
		})
	})
}

func (r *run) listKeys() {
	r.fill()
	sorted := make([]string, r.ledger)
	for i := range sorted {
		sorted[i] = r.span(0, r.ledger).key(i)
	}
	slices.Sort(sorted)
	r.measure(func() {
		inParallel(r.calls, func(i int) {
			keys := r.oldKeys(i)
			keys.Start, keys.End = sorted[keys.First], sorted[keys.First+keys.Count-1]+"~"
			r.measured.call("list", keys)
		})
	})
}

func (r *run) write() {
	r.fill()
	r.measure(func() {
		r.inBlocks(func(i int) *transaction { return r.measured.call("write", r.newKeys(i)) }, r.submit)
	})
	r.verify(r.measured, "read", r.newKeys)
}

func (r *run) remove() {
	r.fill()
	r.verify(r.measured, "read", r.oldKeys)
	r.measure(func() {
		r.inBlocks(func(i int) *transaction { return r.measured.call("delete", r.oldKeys(i)) }, r.submit)
	})
	r.verify(r.measured, "absent", r.oldKeys)
}

// purge puts a public block right behind the last purges. Its number makes Fabric's peer remove the values.
func (r *run) purge() {
	r.fill()
	public := divideUp(r.orderer.height()+r.blocks(), fabricPurgeSpacing) * fabricPurgeSpacing
	r.pad(public - r.blocks() - r.orderer.height())
	r.awaitCommits()
	r.verify(r.measured, "read", r.oldKeys)
	r.measure(func() {
		r.inBlocks(func(i int) *transaction { return r.measured.call("purge", r.oldKeys(i)) }, func(purges block) {
			r.order(purges)
			if r.orderer.height() == public {
				began := time.Now()
				r.submit(block{r.filler(r.bytes)})
				r.PublicDelay = time.Since(began).Seconds()
			}
			r.awaitStatuses(purges)
		})
	})
	r.yieldMachine()
	r.Later = r.measured.costOf(func() { r.measured.watch(r.duration()) })
	r.verify(r.measured, "absent", r.oldKeys)
}

func (r *run) expiryBlocks() int {
	return divideUp(r.blocks(), fabricPurgeSpacing) * fabricPurgeSpacing
}

// expire writes the calls' keys before the ledger's. They expire with the measured blocks, and the ledger's would come next.
// The last measured block makes Fabric's peer remove the values.
func (r *run) expire() {
	filled := r.orderer.height() + divideUp(r.ledger, r.imported)
	r.pad(divideUp(filled-1, fabricPurgeSpacing)*fabricPurgeSpacing + 1 - filled)
	r.inBlocks(func(i int) *transaction { return r.measured.call("write", r.newKeys(i)) }, r.order)
	r.pad(r.expiryBlocks() - r.blocks())
	r.fill()
	r.verify(r.measured, "read", r.newKeys)
	r.settle()
	r.measure(func() {
		pace := time.Tick(r.duration() / time.Duration(r.expiryBlocks()))
		for range r.expiryBlocks() {
			<-pace
			r.pad(1)
		}
		r.awaitCommits()
	})
	r.verify(r.measured, "absent", r.newKeys)
	r.measured.call("read", r.span(0, 1))
}

// leaveBehind commits the row's writes without one peer.
func (r *run) leaveBehind(behind, ahead *peer) {
	r.orderer.hold(behind)
	r.inBlocks(func(i int) *transaction { return r.prepareWrite(ahead, r.newKeys(i)) }, r.order)
	if ahead.process != nil {
		ahead.awaitCommit(r.newest)
	}
	if behind.process != nil {
		r.verify(behind, "absent", r.newKeys)
	}
}

func (r *run) supply() {
	r.fill()
	resume := r.orderer.release
	if !r.private { // The other peer returns without an orderer, so it needs state transfer.
		r.other.stop(syscall.SIGTERM)
		resume = func() { r.other.start("CORE_PEER_GOSSIP_ORGLEADER=false") }
	}
	r.leaveBehind(r.other, r.measured)
	r.measure(func() {
		resume()
		r.other.awaitCommit(r.newest)
	})
	r.verify(r.other, "read", r.newKeys)
}

func (r *run) catchUp() {
	r.fill()
	r.leaveBehind(r.measured, r.other)
	r.measure(func() {
		r.orderer.release()
		r.measured.awaitCommit(r.newest)
	})
	r.verify(r.measured, "read", r.newKeys)
}

func (r *run) settle() {
	r.yieldMachine()
	r.measured.watch(settlingTime)
}

func (r *run) idle() {
	r.fill()
	r.settle()
	r.measure(func() { r.measured.watch(r.duration()) })
	r.measured.call("read", r.span(r.ledger-1, 1))
}
