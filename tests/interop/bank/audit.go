package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-protos-go-apiv2/common"
)

const (
	passed     = "pass"
	failed     = "FAIL"
	notChecked = "not checked"

	// Peers catch up, reconcile and erase in the background, and tell no client when they are done.
	settlingTime = 5 * time.Minute
	pollInterval = 5 * time.Second
	// This is below Fabric's lowest default of ledger.state.totalQueryLimit.
	keysPerQuery = 5000
)

type result struct{ What, Verdict, Evidence string }

func resultOf(what, evidence string, err error) result {
	if err != nil {
		return result{what, failed, strings.NewReplacer("\n", "; ", "|", "/").Replace(err.Error())}
	}
	return result{what, passed, evidence}
}

// An audit checks the network after the load has ended.
type audit struct {
	members   []*member
	listeners []*listener
	load      *load
	chain     *chain
	deadline  time.Time
}

func (a *audit) run() []result {
	a.deadline = time.Now().Add(settlingTime)
	// Once this transaction is committed, the orderer holds no earlier one.
	_, err := a.members[0].contract.SubmitTransaction("transfer", account(0), account(1), "0")
	if err == nil || errors.As(err, new(*client.CommitError)) {
		a.chain, err = readChain(a.members[0])
	}
	if err != nil {
		return []result{resultOf("the Fabric peer's chain is read", "", err)}
	}
	purged := 0
	for _, secret := range a.chain.secrets {
		if secret.isPurged {
			purged++
		}
	}
	say := fmt.Sprintf
	return []result{
		resultOf("every gateway answered most calls", a.describeLoad(), a.everywhere(a.wasAvailable)),
		resultOf("every acknowledged transaction is in the chain, with its block and code",
			say("%d transactions", len(a.load.acknowledged)), a.hasAcknowledged()),
		resultOf("every peer catches up", say("height %d", a.chain.height()), a.finally(a.hasCaughtUp)),
		resultOf("all codes and commit hashes are Fabric's", say("%d peers", len(a.members)), a.everywhere(a.hasSameBlocks)),
		resultOf("the total is unchanged", say("in %d queries, and at every peer", a.load.totals[expectedTotal]),
			errors.Join(a.hadConstantTotal(), a.everywhere(hasTotal))),
		resultOf("every peer has the private values that it is entitled to, and no others",
			say("%d written, %d purged", len(a.chain.secrets), purged), a.finally(a.hasSecrets)),
		resultOf("purged, expired and foreign values are in none of Grapevine's files", "the search finds the others",
			a.finally(a.hasErased)),
		resultOf("each listener saw each event once and in order",
			say("%d events, %d listeners", len(a.chain.events), len(a.listeners)), a.finally(a.hasSeenEvents)),
	}
}

func (a *audit) everywhere(check func(*member) error) (failures error) {
	for _, m := range a.members {
		if err := check(m); err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s: %w", m.name, err))
		}
	}
	return failures
}

// finally is for conditions that become true by themselves.
func (a *audit) finally(check func(*member) error) error {
	return a.everywhere(func(m *member) error {
		for {
			err := check(m)
			if err == nil || time.Now().After(a.deadline) {
				return err
			}
			log.Printf("waiting for %s: %v", m.name, err)
			<-time.After(pollInterval)
		}
	})
}

func (a *audit) describeLoad() string {
	var parts []string
	for _, m := range a.members {
		parts = append(parts, fmt.Sprintf("%s %d of %d", m.name, a.load.calls[m]-a.load.failures[m], a.load.calls[m]))
	}
	return fmt.Sprintf("%s; a submit took %.2f s in the median, and %.1f s at the 99th percentile",
		strings.Join(parts, ", "), quantile(a.load.latencies, 0.5), quantile(a.load.latencies, 0.99))
}

func (a *audit) wasAvailable(m *member) error {
	if 2*a.load.failures[m] >= a.load.calls[m] {
		return fmt.Errorf("%d of %d calls failed", a.load.failures[m], a.load.calls[m])
	}
	return nil
}

func (a *audit) hasAcknowledged() error {
	for _, answer := range a.load.acknowledged {
		if outcome := a.chain.outcomes[answer.TransactionID]; outcome != *answer {
			return fmt.Errorf("a client was told %+v, but the chain has %+v", *answer, outcome)
		}
	}
	return nil
}

func (a *audit) hasCaughtUp(m *member) error {
	height, err := m.height()
	if err == nil && height != a.chain.height() {
		return fmt.Errorf("its height is %d, not %d", height, a.chain.height())
	}
	return err
}

func (a *audit) hasSameBlocks(m *member) error {
	return m.visitBlocks(a.chain.height(), func(number uint64, block *common.Block) error {
		if expected := a.chain.fingerprints[number]; fingerprint(block) != expected {
			return fmt.Errorf("block %d has %s instead of %s", number, fingerprint(block), expected)
		}
		return nil
	})
}

var expectedTotal = strconv.Itoa(accounts * openingBalance)

func (a *audit) hadConstantTotal() error {
	if len(a.load.totals) != 1 || a.load.totals[expectedTotal] == 0 {
		return fmt.Errorf("the queries returned these totals, each so often: %v", a.load.totals)
	}
	return nil
}

func hasTotal(m *member) error {
	total, err := m.ask(chaincodeName, "total")
	if err == nil && string(total) != expectedTotal {
		return fmt.Errorf("its total is %s", total)
	}
	return err
}

func (a *audit) hasSecrets(m *member) error {
	for _, collection := range collections {
		held, absent := a.chain.keysOf(collection, m)
		if len(held)+len(absent) == 0 {
			return fmt.Errorf("nothing was written to %s", collection.name)
		}
		listed := map[string]bool{}
		for first := 0; first <= a.load.secrets; first += keysPerQuery {
			answer, err := m.ask(chaincodeName, "list", collection.name, secretKey(first), secretKey(first+keysPerQuery))
			if err != nil {
				return err
			}
			for entry := range strings.FieldsSeq(string(answer)) {
				listed[entry] = true
			}
		}
		var lacking []string
		for _, key := range held {
			entry := listEntry(key, secretValue(key))
			if !listed[entry] {
				lacking = append(lacking, key)
			}
			delete(listed, entry)
		}
		if len(lacking) > 0 {
			key := slices.Min(lacking)
			return fmt.Errorf("it lacks %d of %d values, first %s %+v", len(lacking), len(held), key, a.chain.secrets[key])
		}
		if len(listed) > 0 {
			key, _, _ := strings.Cut(slices.Sorted(maps.Keys(listed))[0], "=")
			return fmt.Errorf("it has %d values too many, first %s %+v", len(listed), key, a.chain.secrets[key])
		}
	}
	return nil
}

// hasErased leaves out the files of Fabric's peers, which keep deleted values until some later compaction. In a shared
// folder it includes the transient store, where Grapevine keeps a copy for the Fabric peer.
func (a *audit) hasErased(m *member) error {
	folder := m.dataFolder()
	if _, err := os.Stat(folder + "grapevine-node"); err == nil {
		_, copyErr := a.searchRemoved(m, folder+"transientstore/")
		return errors.Join(copyErr, a.hasOnlyHeldValues(m, folder+"grapevine-node/"))
	}
	if _, err := os.Stat(folder + "grapevine"); err != nil {
		return nil
	}
	return a.hasOnlyHeldValues(m, folder)
}

// searchRemoved returns the markers below a folder. It fails if one belongs to a value that the peer must not have.
func (a *audit) searchRemoved(m *member, folder string) (map[string]string, error) {
	files, err := markersBelow(folder)
	if err != nil {
		return nil, err
	}
	for _, collection := range collections {
		_, absent := a.chain.keysOf(collection, m)
		if left := keysIn(files, absent); len(left) > 0 {
			key := slices.Min(left)
			return nil, fmt.Errorf("%d values are left, first %s %+v in %s", len(left), key, a.chain.secrets[key], files[markerOf(key)])
		}
	}
	return files, nil
}

func (a *audit) hasOnlyHeldValues(m *member, folder string) error {
	files, err := a.searchRemoved(m, folder)
	if err != nil {
		return err
	}
	for _, collection := range collections {
		held, _ := a.chain.keysOf(collection, m)
		// A journal's record headers can split a marker, so a few are not found.
		if found := len(keysIn(files, held)); found < len(held)*9/10 {
			return fmt.Errorf("the search finds only %d of the %d values of %s", found, len(held), collection.name)
		}
	}
	return nil
}

func (a *audit) hasSeenEvents(m *member) error {
	for _, listener := range a.listeners {
		if listener.member == m {
			return listener.compare(a.chain.events)
		}
	}
	return nil
}
