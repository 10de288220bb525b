package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"strconv"
	"sync"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"google.golang.org/grpc/status"
)

// A load sends calls at a fixed rate through the gateways of all peers. It repeats no call, and records the answers.
type load struct {
	members []*member
	random  *rand.Rand
	purges  bool
	secrets int

	mutex        sync.Mutex
	purgeable    [][]string
	acknowledged []*client.Status
	latencies    []time.Duration // There is one for each valid transaction.
	calls        map[*member]int
	failures     map[*member]int
	totals       map[string]int // It counts how often each sum of all accounts was returned.
}

func newLoad(members []*member, seed int64, purges bool) *load {
	return &load{members: members, random: rand.New(rand.NewSource(seed)), purges: purges,
		calls: map[*member]int{}, failures: map[*member]int{}, totals: map[string]int{}}
}

// run returns when the context has ended and all calls are answered or have timed out.
func (l *load) run(running context.Context, rate int) {
	var calls sync.WaitGroup
	defer calls.Wait()
	for range time.Tick(time.Second / time.Duration(rate)) {
		if running.Err() != nil {
			return
		}
		through := l.members[l.random.Intn(len(l.members))]
		call := l.choose(through)
		calls.Go(func() {
			err := call()
			l.mutex.Lock()
			defer l.mutex.Unlock()
			l.calls[through]++
			if err != nil {
				l.failures[through]++
				log.Printf("%s: %v %v", through.name, err, status.Convert(err).Details())
			}
		})
	}
}

func (l *load) choose(through *member) func() error {
	percent, from, amount := l.random.Intn(100), l.random.Intn(accounts), l.random.Intn(100)
	to := (from + 1 + l.random.Intn(accounts-1)) % accounts
	target := collections[l.random.Intn(len(collections))]
	if !target.admits(through) {
		target = collections[0]
	}
	switch {
	case percent < 3:
		return func() error { return l.sum(through) }
	case percent < 6:
		first := l.secrets * from / accounts
		return func() error {
			_, err := through.contract.EvaluateTransaction("list", target.name, secretKey(first), secretKey(first+30))
			return err
		}
	case percent < 36:
		l.secrets++
		key := secretKey(l.secrets)
		return func() error { return l.keep(through, target, key) }
	case percent < 40:
		if secret := l.takePurgeable(from); secret != nil {
			return func() error { return l.submit(through, "purge", client.WithArguments(secret...)) }
		}
	}
	return func() error {
		return l.submit(through, "transfer", client.WithArguments(account(from), account(to), strconv.Itoa(amount)))
	}
}

func (l *load) sum(through *member) error {
	total, err := through.contract.EvaluateTransaction("total")
	if err == nil {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		l.totals[string(total)]++
	}
	return err
}

func (l *load) keep(through *member, target collection, key string) error {
	err := l.submit(through, "keep", client.WithArguments(target.name, key),
		client.WithTransient(map[string][]byte{"value": secretValue(key)}))
	if err == nil && l.purges && target.organisation == "" {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		l.purgeable = append(l.purgeable, []string{target.name, key})
	}
	return err
}

// takePurgeable returns the collection and key of an earlier write, or nil. The choice ranges from 0, the oldest, up
// to the number of accounts.
func (l *load) takePurgeable(choice int) []string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.purgeable) == 0 {
		return nil
	}
	index := len(l.purgeable) * choice / accounts
	secret := l.purgeable[index]
	l.purgeable = append(l.purgeable[:index], l.purgeable[index+1:]...)
	return secret
}

// submit takes an invalid transaction for an answer, not for a failure: transfers conflict now and then.
func (l *load) submit(through *member, function string, options ...client.ProposalOption) error {
	start := time.Now()
	_, commit, err := through.contract.SubmitAsync(function, options...)
	if err != nil {
		return fmt.Errorf("%s: %w", function, err)
	}
	outcome, err := commit.Status()
	if err != nil {
		return fmt.Errorf("status of %s: %w", function, err)
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.acknowledged = append(l.acknowledged, outcome)
	if outcome.Successful {
		l.latencies = append(l.latencies, time.Since(start))
	}
	return nil
}
