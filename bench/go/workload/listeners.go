package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	cb "github.com/hyperledger/fabric-protos-go/common"
	ab "github.com/hyperledger/fabric-protos-go/orderer"
	pb "github.com/hyperledger/fabric-protos-go/peer"
	"github.com/hyperledger/fabric/protoutil"
	"google.golang.org/grpc"
)

// listen returns a channel that gets a signal for each new block. The program ends unless the blocks come in order, each
// with one valid transaction of at least -size bytes.
func listen(connection *grpc.ClientConn, sg protoutil.Signer, certificateHash []byte) <-chan struct{} {
	seek := &ab.SeekInfo{
		Start: &ab.SeekPosition{Type: &ab.SeekPosition_Newest{Newest: &ab.SeekNewest{}}},
		Stop:  &ab.SeekPosition{Type: &ab.SeekPosition_Specified{Specified: &ab.SeekSpecified{Number: math.MaxUint64}}},
	}
	stream := must(pb.NewDeliverClient(connection).Deliver(context.Background()))
	must(0, stream.Send(must(protoutil.CreateSignedEnvelopeWithTLSBinding(cb.HeaderType_DELIVER_SEEK_INFO, *channel, sg, seek, 0, 0, certificateHash))))
	newest := must(stream.Recv()).GetBlock().GetHeader().GetNumber()
	arrivals := make(chan struct{})
	go func() {
		for number := newest + 1; ; number++ {
			block := must(stream.Recv()).GetBlock()
			data := block.GetData().GetData()
			if block.GetHeader().GetNumber() != number || len(data) != 1 || len(data[0]) < *size ||
				block.Metadata.Metadata[cb.BlockMetadataIndex_TRANSACTIONS_FILTER][0] != byte(pb.TxValidationCode_VALID) {
				must(0, fmt.Errorf("%s has not sent the expected block %d", connection.Target(), number))
			}
			arrivals <- struct{}{}
		}
	}()
	return arrivals
}

// awaitBlock waits until each listener has got one more block.
func awaitBlock(listeners []<-chan struct{}) error {
	deadline := time.After(2 * time.Minute)
	for _, arrivals := range listeners {
		select {
		case <-arrivals:
		case <-deadline:
			return errors.New("a listener has got no block")
		}
	}
	return nil
}
