package grapevinetest

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/identity"
	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// Fabric's peers have the same limit.
const maxMessageBytes = 100 << 20

// connect returns the one connection to a peer that all users share.
func (r *running) connect(to node) (connection *grpc.ClientConn, err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if connection = r.connections[to]; connection != nil {
		return connection, nil
	}
	security := insecure.NewCredentials()
	if r.layout.TLS {
		if security, err = credentials.NewClientTLSFromFile(r.layout.tlsRoot(to.MSPID), "localhost"); err != nil {
			return nil, err
		}
	}
	connection, err = grpc.NewClient("passthrough:///"+r.layout.address(to), grpc.WithNoProxy(),
		grpc.WithTransportCredentials(security), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessageBytes)))
	if err == nil {
		r.connections[to] = connection
	}
	return connection, err
}

// A timedConnection gives proposals the time of SetTime. Fabric's client has no option for that, so each proposal is
// changed and signed again on its way. The transaction's id does not depend on the time.
type timedConnection struct {
	grpc.ClientConnInterface
	time    *atomic.Pointer[time.Time]
	sign    identity.Sign
	network *process
}

type proposalRequest interface {
	proto.Message
	GetProposedTransaction() *peer.SignedProposal
	GetTransactionId() string
}

func (c timedConnection) Invoke(ctx context.Context, method string, request, reply any, options ...grpc.CallOption) error {
	timestamp := c.time.Load()
	if original, ok := request.(proposalRequest); ok && timestamp != nil && !timestamp.IsZero() {
		changed := proto.Clone(original).(proposalRequest)
		if err := c.stamp(changed.GetProposedTransaction(), *timestamp); err != nil {
			return err
		}
		request = changed
	}
	err := c.ClientConnInterface.Invoke(ctx, method, request, reply, options...)
	if proposal, ok := request.(proposalRequest); ok && err != nil {
		return &failedCall{err, proposal.GetTransactionId(), c.network}
	}
	return err
}

func (c timedConnection) stamp(signed *peer.SignedProposal, timestamp time.Time) (err error) {
	proposal, header, channelHeader := &peer.Proposal{}, &common.Header{}, &common.ChannelHeader{}
	// Each message is serialised in a field of the one before it.
	fields := []*[]byte{&signed.ProposalBytes, &proposal.Header, &header.ChannelHeader}
	messages := []proto.Message{proposal, header, channelHeader}
	for i, message := range messages {
		if err = proto.Unmarshal(*fields[i], message); err != nil {
			return err
		}
	}
	channelHeader.Timestamp = timestamppb.New(timestamp)
	for i, message := range slices.Backward(messages) {
		if *fields[i], err = proto.Marshal(message); err != nil {
			return err
		}
	}
	digest := sha256.Sum256(signed.ProposalBytes)
	signed.Signature, err = c.sign(digest[:])
	return err
}
