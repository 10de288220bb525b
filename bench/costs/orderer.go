package main

import (
	"bytes"
	"context"
	"encoding/asn1"
	"sync"

	cb "github.com/hyperledger/fabric-protos-go-apiv2/common"
	ab "github.com/hyperledger/fabric-protos-go-apiv2/orderer"
)

// An orderer delivers exactly the blocks that the benchmark adds. It can withhold new blocks from one peer.
type orderer struct {
	ab.UnimplementedAtomicBroadcastServer
	identity
	changed    *sync.Cond // Its lock guards the fields below.
	blocks     []*cb.Block
	heldPeer   []byte
	heldHeight int
}

func headerBytes(header *cb.BlockHeader) []byte {
	return must(asn1.Marshal([]any{int64(header.Number), header.PreviousHash, header.DataHash}))
}

func (o *orderer) change(work func()) {
	o.changed.L.Lock()
	defer o.changed.L.Unlock()
	work()
	o.changed.Broadcast()
}

func (o *orderer) height() int {
	o.changed.L.Lock()
	defer o.changed.L.Unlock()
	return len(o.blocks)
}

func (o *orderer) hold(p *peer) {
	o.change(func() { o.heldPeer, o.heldHeight = p.serialized, len(o.blocks) })
}

func (o *orderer) release() { o.change(func() { o.heldPeer = nil }) }

func (o *orderer) add(transactions block) {
	data := &cb.BlockData{}
	for _, t := range transactions {
		data.Data = append(data.Data, t.envelope)
	}
	signer := encode(&cb.SignatureHeader{Creator: o.serialized, Nonce: randomBytes(nonceBytes)})
	value := encode(&cb.OrdererBlockMetadata{LastConfig: &cb.LastConfig{}})
	o.change(func() {
		last := o.blocks[len(o.blocks)-1].Header
		header := &cb.BlockHeader{Number: last.Number + 1, PreviousHash: hash(headerBytes(last)), DataHash: hash(data.Data...)}
		metadata := make([][]byte, len(cb.BlockMetadataIndex_name))
		metadata[cb.BlockMetadataIndex_SIGNATURES] = encode(&cb.Metadata{Value: value,
			Signatures: []*cb.MetadataSignature{{SignatureHeader: signer, Signature: o.sign(value, signer, headerBytes(header))}}})
		o.blocks = append(o.blocks, &cb.Block{Header: header, Data: data, Metadata: &cb.BlockMetadata{Metadata: metadata}})
	})
}

// visible returns the blocks that a peer may have, once they include that number. It fails if the call ends.
func (o *orderer) visible(call context.Context, reader []byte, number uint64) []*cb.Block {
	o.changed.L.Lock()
	defer o.changed.L.Unlock()
	for ; ; o.changed.Wait() {
		check(call.Err())
		blocks := o.blocks
		if bytes.Equal(reader, o.heldPeer) {
			blocks = blocks[:o.heldHeight]
		}
		if number < uint64(len(blocks)) {
			return blocks
		}
	}
}

func (o *orderer) Deliver(stream ab.AtomicBroadcast_DeliverServer) error {
	call := stream.Context()
	context.AfterFunc(call, func() { o.change(func() {}) })
	return attempt(func() {
		for {
			payload := decode(must(stream.Recv()).Payload, &cb.Payload{})
			reader := decode(payload.Header.SignatureHeader, &cb.SignatureHeader{}).Creator
			seek := decode(payload.Data, &ab.SeekInfo{})
			place := func(position *ab.SeekPosition) uint64 {
				if position.GetNewest() != nil {
					return uint64(len(o.visible(call, reader, 0)) - 1)
				}
				return position.GetSpecified().GetNumber()
			}
			for number, last := place(seek.Start), place(seek.Stop); number <= last; number++ {
				next := o.visible(call, reader, number)[number]
				check(stream.Send(&ab.DeliverResponse{Type: &ab.DeliverResponse_Block{Block: next}}))
			}
			check(stream.Send(&ab.DeliverResponse{Type: &ab.DeliverResponse_Status{Status: cb.Status_SUCCESS}}))
		}
	})
}
