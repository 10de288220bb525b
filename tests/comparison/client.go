package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"comparison/history"
	"comparison/plan"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-gateway/pkg/identity"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
)

const (
	chaincodeName = "bank"

	// These are the deadlines of Fabric's sample applications.
	evaluateTimeout     = 5 * time.Second
	endorseTimeout      = 15 * time.Second
	submitTimeout       = 5 * time.Second
	commitStatusTimeout = time.Minute

	// Clients dial again without backing off, so that an outage is the peer's and not their own.
	reconnectDelay = 300 * time.Millisecond
	connectTimeout = 20 * time.Second
)

// A peerClient is an application that knows one peer, and calls it whether it is ready or not.
type peerClient struct {
	mspID    string
	network  *client.Network
	contract *client.Contract
}

func connect(folder string, peer plan.Peer, port string) (*peerClient, error) {
	domain, mspID := fmt.Sprintf("org%d.example.com", peer.Organisation), fmt.Sprintf("Org%dMSP", peer.Organisation)
	home := folder + "/crypto/peerOrganizations/" + domain + "/users/User1@" + domain
	enrolment, enrolmentErr := tls.LoadX509KeyPair(home+"/msp/signcerts/User1@"+domain+"-cert.pem", home+"/msp/keystore/priv_sk")
	trust, trustErr := credentials.NewClientTLSFromFile(home+"/tls/ca.crt", "")
	if err := errors.Join(enrolmentErr, trustErr); err != nil {
		return nil, err
	}
	user, userErr := identity.NewX509Identity(mspID, enrolment.Leaf)
	sign, signErr := identity.NewPrivateKeySign(enrolment.PrivateKey)
	steadily := backoff.Config{BaseDelay: reconnectDelay, Multiplier: 1, MaxDelay: reconnectDelay}
	connection, err := grpc.NewClient("127.0.0.1:"+port, grpc.WithTransportCredentials(trust), grpc.WithNoProxy(),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: steadily, MinConnectTimeout: connectTimeout}))
	if err := errors.Join(userErr, signErr, err); err != nil {
		return nil, err
	}
	gateway, err := client.Connect(user, client.WithSign(sign), client.WithClientConnection(connection),
		client.WithEvaluateTimeout(evaluateTimeout), client.WithEndorseTimeout(endorseTimeout),
		client.WithSubmitTimeout(submitTimeout), client.WithCommitStatusTimeout(commitStatusTimeout))
	if err != nil {
		return nil, err
	}
	network := gateway.GetNetwork("mychannel")
	return &peerClient{mspID, network, network.GetContract(chaincodeName)}, nil
}

// perform makes a call, and returns it with its result.
func (c *peerClient) perform(call history.Call) history.Call {
	collection, options := "", []client.ProposalOption{}
	if call.Action == history.Note {
		collection, options = "_implicit_org_"+c.mspID, append(options, client.WithEndorsingOrganizations(c.mspID))
	} else if call.Action == history.Offer || call.Action == history.Purge || call.Action == history.ListOffers {
		collection = offersCollection
	} else if call.IsPrivate {
		collection = collectionName(0)
	}
	isQuery := call.Action == history.List || call.Action == history.Read || call.Action == history.ListOffers
	if !isQuery && call.IsPrivate {
		// Applications pass private values as transient data, which limits the endorsers that a gateway may choose.
		options = append(options, client.WithTransient(map[string][]byte{"purpose": []byte("rent")}))
	}
	options = append(options, client.WithArguments(collection, call.Account, call.Recipient, fmt.Sprint(call.Amount)))
	var answer []byte
	var err error
	if isQuery {
		answer, err = c.contract.Evaluate(string(call.Action), options...)
	} else {
		call.Transaction, call.Status, err = c.submit(string(call.Action), options...)
	}
	if call.Answer = string(answer); err != nil {
		call.Error = fmt.Sprint(err, status.Convert(err).Details())
	}
	return call
}

// submit returns the ID even with an error, because the transaction may still be committed.
func (c *peerClient) submit(function string, options ...client.ProposalOption) (id string, result history.Status, err error) {
	proposal, err := c.contract.NewProposal(function, options...)
	if err != nil {
		return "", result, err
	}
	id = proposal.TransactionID()
	transaction, err := proposal.Endorse()
	if err != nil {
		return id, result, fmt.Errorf("endorse: %w", err)
	}
	commit, err := transaction.Submit()
	if err != nil {
		return id, result, fmt.Errorf("submit: %w", err)
	}
	committed, err := commit.Status()
	if err != nil {
		return id, result, fmt.Errorf("commit status: %w", err)
	}
	return id, history.Status{Block: committed.BlockNumber, Code: int32(committed.Code)}, nil
}

// missDeadlines gives up evaluations and endorsements while the chaincode runs. Only their effect on others counts.
func (c *peerClient) missDeadlines(duration time.Duration) error {
	const interval = auditDelay * 3 / 2
	for i := range duration / interval {
		proposal, err := c.contract.NewProposal("audit", client.WithArguments("", "any"))
		if err != nil {
			return err
		}
		impatient, cancel := context.WithTimeout(context.Background(), auditDelay/2)
		if i%2 == 0 {
			go proposal.EvaluateWithContext(impatient)
		} else {
			go proposal.EndorseWithContext(impatient)
		}
		pause(interval)
		cancel()
	}
	return nil
}

// followBlocks never returns. It resumes from its checkpoint when the stream ends.
func (c *peerClient) followBlocks(take func(history.Block)) {
	for next := uint64(0); ; pause(reconnectDelay) {
		blocks, err := c.network.FilteredBlockEvents(context.Background(), client.WithStartBlock(next))
		if err != nil {
			continue
		}
		for filtered := range blocks {
			block := history.Block{Number: filtered.GetNumber()}
			for _, each := range filtered.GetFilteredTransactions() {
				block.Transactions = append(block.Transactions, history.Transaction{ID: each.Txid, Code: int32(each.TxValidationCode)})
			}
			take(block)
			next = block.Number + 1
		}
	}
}

// followPrivateBlocks is like followBlocks, for blocks with their private data.
func (c *peerClient) followPrivateBlocks(take func(history.PrivateBlock)) {
	for next := uint64(0); ; pause(reconnectDelay) {
		blocks, err := c.network.BlockAndPrivateDataEvents(context.Background(), client.WithStartBlock(next))
		if err != nil {
			continue
		}
		for each := range blocks {
			number := each.GetBlock().GetHeader().GetNumber()
			take(history.PrivateBlock{Number: number, Sets: slices.Sorted(maps.Keys(each.GetPrivateDataMap()))})
			next = number + 1
		}
	}
}

// followEvents is like followBlocks, for the chaincode's events.
func (c *peerClient) followEvents(take func(block uint64, transaction string)) {
	for checkpoint := new(client.InMemoryCheckpointer); ; pause(reconnectDelay) {
		events, err := c.network.ChaincodeEvents(context.Background(), chaincodeName, client.WithStartBlock(0), client.WithCheckpoint(checkpoint))
		if err != nil {
			continue
		}
		for event := range events {
			take(event.BlockNumber, event.TransactionID)
			checkpoint.CheckpointChaincodeEvent(event)
		}
	}
}
