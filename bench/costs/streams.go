package main

import (
	"context"
	"math"

	cb "github.com/hyperledger/fabric-protos-go-apiv2/common"
	gw "github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	ab "github.com/hyperledger/fabric-protos-go-apiv2/orderer"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
)

// A listener returns the number of its next block, and how many transactions, events or private write sets that has.
type listener func() (number uint64, items int)

func blockPosition(number uint64) *ab.SeekPosition {
	return &ab.SeekPosition{Type: &ab.SeekPosition_Specified{Specified: &ab.SeekSpecified{Number: number}}}
}

// openListener begins a stream of the row's kind, which ends with the context.
func (r *run) openListener(call context.Context, connection *grpc.ClientConn, first int) listener {
	user, start := r.nextUser(), blockPosition(uint64(first))
	if r.data == "events" {
		request := encode(&gw.ChaincodeEventsRequest{ChannelId: channelName, ChaincodeId: chaincodeName,
			Identity: user.serialized, StartPosition: start})
		signed := &gw.SignedChaincodeEventsRequest{Request: request, Signature: user.sign(request)}
		stream := must(gw.NewGatewayClient(connection).ChaincodeEvents(call, signed))
		return func() (uint64, int) {
			response := must(stream.Recv())
			return response.BlockNumber, len(response.Events)
		}
	}
	method := map[string]string{"blocks": "Deliver", "filtered": "DeliverFiltered", "private": "DeliverWithPrivateData"}[r.data]
	stream := must(connection.NewStream(call, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/protos.Deliver/"+method))
	header := propose(user, channelName, "", "", nil).header
	channelHeader := decode(header.ChannelHeader, &cb.ChannelHeader{})
	channelHeader.Type, channelHeader.Extension = int32(cb.HeaderType_DELIVER_SEEK_INFO), nil
	header.ChannelHeader = encode(channelHeader)
	payload := encode(&cb.Payload{Header: header, Data: encode(&ab.SeekInfo{Start: start, Stop: blockPosition(math.MaxUint64)})})
	check(stream.SendMsg(&cb.Envelope{Payload: payload, Signature: user.sign(payload)}))
	return func() (uint64, int) {
		response := &pb.DeliverResponse{}
		check(stream.RecvMsg(response))
		require(response.GetStatus() == cb.Status_UNKNOWN, "the stream has ended with %s", response.GetStatus())
		if filtered := response.GetFilteredBlock(); filtered != nil {
			return filtered.Number, len(filtered.FilteredTransactions)
		}
		if both := response.GetBlockAndPrivateData(); both != nil {
			return both.Block.Header.Number, len(both.PrivateDataMap)
		}
		return response.GetBlock().Header.Number, len(response.GetBlock().Data.Data)
	}
}

func (next listener) expect(number int, transactions block) {
	got, items := next()
	require(got == uint64(number) && items == len(transactions),
		"a listener got block %d with %d items, instead of block %d with %d", got, items, number, len(transactions))
}

// replay measures the first reading of the calls' blocks, because a cache could serve a second one.
func (r *run) replay() {
	r.fill()
	first, blocks := r.orderer.height(), []block{}
	r.inBlocks(func(i int) *transaction { return r.prepareWrite(r.measured, r.newKeys(i)) }, func(transactions block) {
		r.order(transactions)
		blocks = append(blocks, transactions)
	})
	r.awaitCommits()
	r.measure(func() {
		call, cancel := context.WithTimeout(r.measured.running, timeout)
		defer cancel()
		next := r.openListener(call, r.measured.connection, first)
		for i, transactions := range blocks {
			next.expect(first+i, transactions)
		}
	})
}

// listen orders each block when all listeners have the one before. Each listener has its own connection.
func (r *run) listen() {
	r.fill()
	call, cancel := context.WithTimeout(r.measured.running, timeout)
	defer cancel()
	listeners := make([]listener, r.listeners)
	for i := range listeners {
		connection := r.measured.dial()
		defer connection.Close()
		listeners[i] = r.openListener(call, connection, r.orderer.height())
	}
	announce := func(transactions block) {
		number := r.orderer.height()
		r.order(transactions)
		inParallel(len(listeners), func(i int) { listeners[i].expect(number, transactions) })
	}
	announce(block{r.prepareWrite(r.measured, r.newKeys(r.calls))}) // This shows that all listeners were admitted.
	var blocks []block
	r.inBlocks(func(i int) *transaction { return r.prepareWrite(r.measured, r.newKeys(i)) },
		func(transactions block) { blocks = append(blocks, transactions) })
	r.measure(func() {
		for _, transactions := range blocks {
			announce(transactions)
		}
	})
}
