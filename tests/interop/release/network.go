// Orders blocks with chosen transactions, and reads their codes and commit hashes from both peers.
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/rwset/kvrwset"
	"github.com/hyperledger/fabric-protos-go-apiv2/orderer"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

const (
	org1 = "Org1MSP"
	// The orderer cuts a block at this many transactions, and never by time. So neighbours always share a block.
	blockSize = 3
	patience  = time.Minute
)

type network struct {
	orderer           orderer.AtomicBroadcastClient
	fabric, grapevine peer.DeliverClient

	client    signer
	endorsers []signer // a peer of each organisation, Org1's first
	admins    []signer // those of all organisations

	config *common.Config
	guest  string // the name of the guest's group in the configuration
	height uint64
	names  int // counts the names that were made up

	failure      error // A peer gave no block, so nothing more can be sent.
	disagreement error // The peers differ in something other than the codes that an input asks for.
	hasForked    bool  // The commit hashes can no longer be equal.
}

func connect() *network {
	roots := x509.NewCertPool()
	for _, file := range must(filepath.Glob(*cryptoFolder + "/*/*/tlsca/*-cert.pem")) {
		roots.AppendCertsFromPEM(readFile(file))
	}
	const first, second = "peerOrganizations/org1.example.com/", "peerOrganizations/org2.example.com/"
	const client = first + "users/User1@org1.example.com"
	pair := filepath.Join(*cryptoFolder, client, "tls/client")
	own := must(tls.LoadX509KeyPair(pair+".crt", pair+".key"))
	dial := func(address string) *grpc.ClientConn {
		security := credentials.NewTLS(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{own}})
		return must(grpc.NewClient(address, grpc.WithTransportCredentials(security)))
	}
	tlsCertificateHash = digest(own.Certificate[0])
	n := &network{
		orderer:   orderer.NewAtomicBroadcastClient(dial(*ordererAddress)),
		fabric:    peer.NewDeliverClient(dial(*fabricAddress)),
		grapevine: peer.NewDeliverClient(dial(*grapevineAddress)),
		client:    loadSigner(org1, client),
		endorsers: []signer{loadSigner(org1, first+"peers/peer0.*"), loadSigner("Org2MSP", second+"peers/peer0.*")},
		admins: []signer{loadSigner(org1, first+"users/Admin@*"), loadSigner("Org2MSP", second+"users/Admin@*"),
			loadSigner("OrdererMSP", "ordererOrganizations/example.com/users/Admin@*")},
		height: 1,
	}
	n.config = configIn(must(n.fetch(n.fabric, 0)))
	if got := n.cutBlocksByCount(); !got.isValid() {
		log.Fatalf("the first configuration update failed: %+v; %v", got, n.failure)
	}
	return n
}

// Returns a name that no key, chaincode or organisation has yet.
func (n *network) newName() string {
	n.names++
	return fmt.Sprint("name", n.names)
}

// Reports whether the orderer accepts the envelope.
func (n *network) broadcast(envelope *common.Envelope) bool {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	stream := must(n.orderer.Broadcast(ctx))
	check(stream.Send(envelope))
	answer := must(stream.Recv())
	switch answer.Status {
	case common.Status_SUCCESS:
		return true
	case common.Status_BAD_REQUEST, common.Status_FORBIDDEN:
		log.Printf("the orderer refuses an envelope for block %d: %s", n.height, answer.Info)
	default:
		log.Fatalf("the orderer answers %v", answer)
	}
	return false
}

// Waits until the peer has validated the block.
func (n *network) fetch(from peer.DeliverClient, number uint64) (*common.Block, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	stream, err := from.Deliver(ctx)
	if err != nil {
		return nil, err
	}
	position := &orderer.SeekPosition{Type: &orderer.SeekPosition_Specified{Specified: &orderer.SeekSpecified{Number: number}}}
	request := encode(&orderer.SeekInfo{Start: position, Stop: position})
	if err := stream.Send(message(common.HeaderType_DELIVER_SEEK_INFO, n.client, request)); err != nil {
		return nil, err
	}
	answer, err := stream.Recv()
	if err == nil && answer.GetBlock() == nil {
		err = fmt.Errorf("status %v", answer.GetStatus())
	}
	return answer.GetBlock(), err
}

func codesOf(block *common.Block) []byte {
	return block.Metadata.Metadata[common.BlockMetadataIndex_TRANSACTIONS_FILTER]
}

func commitHashOf(block *common.Block) []byte {
	return decode[common.Metadata](block.Metadata.Metadata[common.BlockMetadataIndex_COMMIT_HASH]).Value
}

// Reads the next block from both peers, and returns the codes of its first transactions. All others must be valid.
func (n *network) compareNext(inQuestion int) (outcome, *common.Block) {
	number := n.height
	n.height++
	read := func(name string, from peer.DeliverClient) (string, *common.Block) {
		block, err := n.fetch(from, number)
		if err != nil {
			n.failure = errors.Join(n.failure, fmt.Errorf("%s gives no block %d: %w", name, number, err))
			return "no code", nil
		}
		if slices.ContainsFunc(codesOf(block)[inQuestion:], func(code byte) bool { return code != 0 }) {
			n.disagreement = fmt.Errorf("%s gives block %d the codes %v", name, number, codesOf(block))
		}
		return strings.Trim(fmt.Sprint(codesOf(block)[:inQuestion]), "[]"), block
	}
	fabricCodes, theirs := read("Fabric", n.fabric)
	grapevineCodes, ours := read("Grapevine", n.grapevine)
	if n.failure == nil && !n.hasForked {
		hasEqualCodes := bytes.Equal(codesOf(theirs), codesOf(ours))
		hasEqualHashes := len(commitHashOf(theirs)) > 0 && bytes.Equal(commitHashOf(theirs), commitHashOf(ours))
		if hasEqualCodes && !hasEqualHashes {
			n.disagreement = fmt.Errorf("block %d has equal codes, but not equal commit hashes", number)
		}
		n.hasForked = !hasEqualCodes || !hasEqualHashes
	}
	return outcome{fabric: fabricCodes, grapevine: grapevineCodes}, theirs
}

// Orders one block, which transactions without writes fill up, and returns the codes of the envelopes.
func (n *network) order(envelopes ...*common.Envelope) outcome {
	if n.failure != nil {
		return outcome{fabric: "not sent", grapevine: "not sent"}
	}
	accepted := 0
	for accepted < len(envelopes) && n.broadcast(envelopes[accepted]) {
		accepted++
	}
	for range blockSize - accepted {
		if !n.broadcast(n.call("_lifecycle", &kvrwset.KVRWSet{}, n.endorsers...).envelope()) {
			log.Fatal("the orderer refuses an ordinary transaction")
		}
	}
	got, _ := n.compareNext(accepted)
	if accepted < len(envelopes) {
		return outcome{fabric: refused, grapevine: refused}
	}
	return got
}

// Orders a transaction that an input builds on, and which must therefore be valid.
func (n *network) prepare(t transaction) {
	if got := n.order(t.envelope()); !got.isValid() {
		n.disagreement = fmt.Errorf("a preparation got %s from Fabric, and %s from Grapevine", got.fabric, got.grapevine)
	}
}

// Returns what the Grapevine peer says that an operator must attend to.
func troubles() string {
	client := http.Client{Timeout: patience}
	answer := must(client.Get("http://" + *operations + "/troubles"))
	defer answer.Body.Close()
	return string(must(io.ReadAll(answer.Body)))
}
