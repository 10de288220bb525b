package main

import (
	"context"
	"time"

	cb "github.com/hyperledger/fabric-protos-go/common"
	ab "github.com/hyperledger/fabric-protos-go/orderer"
	pb "github.com/hyperledger/fabric-protos-go/peer"
	"github.com/hyperledger/fabric/protoutil"
	"google.golang.org/grpc"
)

// readTransaction asks qscc for a transaction by its id.
func readTransaction(connection *grpc.ClientConn, sg protoutil.Signer, id string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	input := &pb.ChaincodeInput{Args: [][]byte{[]byte("GetTransactionByID"), []byte(*channel), []byte(id)}}
	spec := &pb.ChaincodeInvocationSpec{ChaincodeSpec: &pb.ChaincodeSpec{ChaincodeId: &pb.ChaincodeID{Name: "qscc"}, Input: input}}
	proposal, _, err := protoutil.CreateChaincodeProposal(cb.HeaderType_ENDORSER_TRANSACTION, *channel, spec, must(sg.Serialize()))
	if err != nil {
		return "", err
	}
	answer, err := pb.NewEndorserClient(connection).ProcessProposal(ctx, must(protoutil.GetSignedProposal(proposal, sg)))
	if answer.GetResponse().GetStatus() != int32(cb.Status_SUCCESS) {
		return answer.GetResponse().GetMessage(), err
	}
	return "answered", nil
}

// replayEvents reads the whole chain as filtered blocks.
func replayEvents(connection *grpc.ClientConn, sg protoutil.Signer, certificateHash []byte) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Minute)
	defer cancel()
	seek := &ab.SeekInfo{
		Start: &ab.SeekPosition{Type: &ab.SeekPosition_Oldest{Oldest: &ab.SeekOldest{}}},
		Stop:  &ab.SeekPosition{Type: &ab.SeekPosition_Newest{Newest: &ab.SeekNewest{}}},
	}
	stream := must(pb.NewDeliverClient(connection).DeliverFiltered(ctx))
	err := stream.Send(must(protoutil.CreateSignedEnvelopeWithTLSBinding(cb.HeaderType_DELIVER_SEEK_INFO, *channel, sg, seek, 0, 0, certificateHash)))
	for err == nil {
		var answer *pb.DeliverResponse
		if answer, err = stream.Recv(); answer.GetStatus() == cb.Status_SUCCESS {
			return "answered", nil
		} else if answer.GetFilteredBlock() == nil {
			return answer.GetStatus().String(), err
		}
	}
	return "", err
}
