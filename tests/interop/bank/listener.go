package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
)

// A listener follows the chaincode's events at one peer, and resumes from its checkpoint when the stream ends.
type listener struct {
	member *member

	mutex        sync.Mutex
	transactions []string
}

func listen(at *member) *listener {
	l := &listener{member: at}
	go func() {
		var checkpoint client.InMemoryCheckpointer
		for {
			l.follow(&checkpoint)
			<-time.After(reconnectDelay)
		}
	}()
	return l
}

func (l *listener) follow(checkpoint *client.InMemoryCheckpointer) {
	events, err := l.member.network.ChaincodeEvents(context.Background(), chaincodeName,
		client.WithStartBlock(0), client.WithCheckpoint(checkpoint))
	if err != nil {
		return
	}
	for event := range events {
		l.mutex.Lock()
		l.transactions = append(l.transactions, event.TransactionID)
		l.mutex.Unlock()
		checkpoint.CheckpointChaincodeEvent(event)
	}
}

func (l *listener) compare(expected []string) error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for i := range min(len(expected), len(l.transactions)) {
		if l.transactions[i] != expected[i] {
			return fmt.Errorf("event %d at %s is of transaction %s, not %s", i, l.member.name, l.transactions[i], expected[i])
		}
	}
	if len(l.transactions) != len(expected) {
		return fmt.Errorf("the listener at %s has %d events, not %d", l.member.name, len(l.transactions), len(expected))
	}
	return nil
}
