package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/proto"
)

// A chain is what the blocks of the Fabric peer say.
type chain struct {
	fingerprints []string
	outcomes     map[string]client.Status
	events       []string
	secrets      map[string]secret
}

type secret struct {
	collection string
	block      uint64
	isPurged   bool
}

func (m *member) height() (uint64, error) {
	var info common.BlockchainInfo
	answer, err := m.ask("qscc", "GetChainInfo", channelName)
	err = errors.Join(err, proto.Unmarshal(answer, &info))
	return info.Height, err
}

// visitBlocks begins after the peer's snapshot, if it has joined from one.
func (m *member) visitBlocks(height uint64, visit func(number uint64, block *common.Block) error) error {
	reading, cancel := context.WithCancel(context.Background())
	defer cancel()
	first := m.recorded("first-blocks")
	blocks, err := m.network.BlockEvents(reading, client.WithStartBlock(first))
	for number := first; number < height && err == nil; number++ {
		select {
		case block, isOpen := <-blocks:
			if !isOpen {
				return fmt.Errorf("the stream has ended before block %d", number)
			}
			err = visit(number, block)
		case <-time.After(callTimeout):
			return fmt.Errorf("block %d does not come", number)
		}
	}
	return err
}

func fingerprint(block *common.Block) string {
	metadata := block.Metadata.Metadata
	return fmt.Sprintf("data %x, codes %x, commit hash %x", block.Header.DataHash,
		metadata[common.BlockMetadataIndex_TRANSACTIONS_FILTER], metadata[common.BlockMetadataIndex_COMMIT_HASH])
}

func readChain(reference *member) (*chain, error) {
	height, err := reference.height()
	if err != nil {
		return nil, err
	}
	read := &chain{outcomes: map[string]client.Status{}, secrets: map[string]secret{}}
	return read, reference.visitBlocks(height, read.add)
}

func (c *chain) height() uint64 { return uint64(len(c.fingerprints)) }

func (c *chain) add(number uint64, block *common.Block) error {
	c.fingerprints = append(c.fingerprints, fingerprint(block))
	for i, envelope := range block.Data.Data {
		id, event, err := parseTransaction(envelope)
		if err != nil {
			return err
		}
		code := peer.TxValidationCode(block.Metadata.Metadata[common.BlockMetadataIndex_TRANSACTIONS_FILTER][i])
		if code == peer.TxValidationCode_DUPLICATE_TXID {
			continue
		}
		isValid := code == peer.TxValidationCode_VALID
		c.outcomes[id] = client.Status{Code: code, Successful: isValid, TransactionID: id, BlockNumber: number}
		if !isValid || event.GetChaincodeId() != chaincodeName {
			continue
		}
		c.events = append(c.events, id)
		collection, key, _ := strings.Cut(string(event.Payload), " ")
		if _, isWritten := c.secrets[key]; event.EventName == "keep" || event.EventName == "purge" && isWritten {
			c.secrets[key] = secret{collection: collection, block: number, isPurged: event.EventName == "purge"}
		}
	}
	return nil
}

// keysOf divides the keys that were ever written to a collection into those that a peer must and must not have.
func (c *chain) keysOf(of collection, at *member) (held, absent []string) {
	for key, secret := range c.secrets {
		if secret.collection != of.name {
			continue
		}
		hasExpired := of.blocksToLive > 0 && c.height()-1 > secret.block+of.blocksToLive
		if secret.isPurged || hasExpired || !of.admits(at) {
			absent = append(absent, key)
		} else {
			held = append(held, key)
		}
	}
	return held, absent
}

func parseTransaction(serialized []byte) (id string, event *peer.ChaincodeEvent, err error) {
	payload := parse(parse(serialized, &common.Envelope{}, &err).Payload, &common.Payload{}, &err)
	header := parse(payload.GetHeader().GetChannelHeader(), &common.ChannelHeader{}, &err)
	if header.Type != int32(common.HeaderType_ENDORSER_TRANSACTION) {
		return header.TxId, nil, err
	}
	for _, action := range parse(payload.Data, &peer.Transaction{}, &err).Actions {
		endorsed := parse(action.Payload, &peer.ChaincodeActionPayload{}, &err).GetAction()
		response := parse(endorsed.GetProposalResponsePayload(), &peer.ProposalResponsePayload{}, &err)
		event = parse(parse(response.Extension, &peer.ChaincodeAction{}, &err).Events, &peer.ChaincodeEvent{}, &err)
	}
	return header.TxId, event, err
}

func parse[Message proto.Message](serialized []byte, message Message, err *error) Message {
	*err = errors.Join(*err, proto.Unmarshal(serialized, message))
	return message
}
