package main

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"sync"

	cb "github.com/hyperledger/fabric-protos-go-apiv2/common"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/encoding/protowire"
)

// Fabric 3.1 takes writes in batches. The Go packages that this repository uses lack that message, and so does their shim.
const (
	writeBatchType  pb.ChaincodeMessage_Type = 24
	recordsField                             = 1
	recordTypeField                          = 5
	maxBatchRecords                          = 1000
)

var recordTypes = map[string]pb.ChaincodeMessage_Type{"write": pb.ChaincodeMessage_PUT_STATE,
	"delete": pb.ChaincodeMessage_DEL_STATE, "purge": pb.ChaincodeMessage_PURGE_PRIVATE_DATA}

// A span names Count keys by their numbers. It is the argument of every function of the chaincode.
type span struct {
	Collection          string
	First, Count, Bytes int
	Scattered           bool
	Start, End          string // These bound the range of the function list.
}

func (s span) key(i int) string {
	if s.Scattered {
		return fmt.Sprintf("k%.16x", hash(fmt.Append(nil, s.First+i)))
	}
	return fmt.Sprintf("k%032d", s.First+i)
}

func (s span) value(i int) []byte {
	noise := make([]byte, s.Bytes)
	must(rand.NewChaCha8([32]byte(hash([]byte(s.key(i))))).Read(noise))
	return base64.StdEncoding.AppendEncode(nil, noise)[:s.Bytes]
}

// A stub sends one request of a running function to the peer, and returns the answer.
type stub func(pb.ChaincodeMessage_Type, []byte) []byte

func (ask stub) invoke(function string, keys span) {
	switch function {
	case "read", "absent":
		for i := range keys.Count {
			value := ask(pb.ChaincodeMessage_GET_STATE, encode(&pb.GetState{Key: keys.key(i), Collection: keys.Collection}))
			require(function != "read" || bytes.Equal(value, keys.value(i)), "key %d lacks its value", keys.First+i)
			require(function != "absent" || len(value) == 0, "key %d still has a value", keys.First+i)
		}
	case "list":
		ask.list(keys)
	default:
		ask.change(recordTypes[function], keys)
	}
}

func (ask stub) list(keys span) {
	request := encode(&pb.GetStateByRange{StartKey: keys.Start, EndKey: keys.End, Collection: keys.Collection})
	page := decode(ask(pb.ChaincodeMessage_GET_STATE_BY_RANGE, request), &pb.QueryResponse{})
	found := len(page.Results)
	for page.HasMore {
		decode(ask(pb.ChaincodeMessage_QUERY_STATE_NEXT, encode(&pb.QueryStateNext{Id: page.Id})), page)
		found += len(page.Results)
	}
	ask(pb.ChaincodeMessage_QUERY_STATE_CLOSE, encode(&pb.QueryStateClose{Id: page.Id}))
	require(found == keys.Count, "the range has %d keys, not %d", found, keys.Count)
}

func (ask stub) change(kind pb.ChaincodeMessage_Type, keys span) {
	var batch []byte
	for i := range keys.Count {
		fields := &pb.PutState{Key: keys.key(i), Collection: keys.Collection} // A record begins with the same fields.
		if kind == pb.ChaincodeMessage_PUT_STATE {
			fields.Value = keys.value(i)
		}
		record := protowire.AppendVarint(protowire.AppendTag(encode(fields), recordTypeField, protowire.VarintType), uint64(kind))
		batch = protowire.AppendBytes(protowire.AppendTag(batch, recordsField, protowire.BytesType), record)
		if (i+1)%maxBatchRecords == 0 || i+1 == keys.Count {
			ask(writeBatchType, batch)
			batch = nil
		}
	}
}

type chaincode struct{ packageID string }

// A chaincodeStream is the chaincode's end of a stream, whichever side has opened it.
type chaincodeStream interface {
	Send(*pb.ChaincodeMessage) error
	Recv() (*pb.ChaincodeMessage, error)
}

func (c chaincode) Connect(stream pb.Chaincode_ConnectServer) error { return c.serve(stream) }

func (c chaincode) serve(stream chaincodeStream) error {
	var sending sync.Mutex
	send := func(message *pb.ChaincodeMessage) {
		sending.Lock()
		defer sending.Unlock()
		_ = stream.Send(message) // Recv reports a broken stream.
	}
	send(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_REGISTER, Payload: encode(&pb.ChaincodeID{Name: c.packageID})})
	answers := map[string]chan *pb.ChaincodeMessage{}
	for {
		message, err := stream.Recv()
		if err != nil {
			return err
		}
		switch message.Type {
		case pb.ChaincodeMessage_TRANSACTION:
			answers[message.Txid] = make(chan *pb.ChaincodeMessage, 1)
			go execute(message, send, answers[message.Txid])
		case pb.ChaincodeMessage_RESPONSE, pb.ChaincodeMessage_ERROR:
			answers[message.Txid] <- message
		}
	}
}

func execute(call *pb.ChaincodeMessage, send func(*pb.ChaincodeMessage), answers <-chan *pb.ChaincodeMessage) {
	tell := func(kind pb.ChaincodeMessage_Type, payload []byte) {
		send(&pb.ChaincodeMessage{Type: kind, Payload: payload, Txid: call.Txid, ChannelId: call.ChannelId})
	}
	ask := stub(func(kind pb.ChaincodeMessage_Type, payload []byte) []byte {
		tell(kind, payload)
		answer := <-answers
		require(answer.Type == pb.ChaincodeMessage_RESPONSE, "%s", answer.Payload)
		return answer.Payload
	})
	response := &pb.Response{Status: int32(cb.Status_SUCCESS)}
	if err := attempt(func() {
		var keys span
		arguments := decode(call.Payload, &pb.ChaincodeInput{}).Args
		check(json.Unmarshal(arguments[1], &keys))
		ask.invoke(string(arguments[0]), keys)
	}); err != nil {
		response = &pb.Response{Status: int32(cb.Status_INTERNAL_SERVER_ERROR), Message: err.Error()}
	}
	tell(pb.ChaincodeMessage_COMPLETED, encode(response))
}
