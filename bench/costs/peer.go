package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	cb "github.com/hyperledger/fabric-protos-go-apiv2/common"
	gw "github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

const maxMessageBytes = 100 << 20

// A peer is one process of Fabric or Grapevine, with a client's connection to it.
type peer struct {
	identity
	network    *network
	name       string
	port       int
	process    *os.Process
	running    context.Context // It ends with the process.
	connection *grpc.ClientConn
}

func (p *peer) dial() *grpc.ClientConn {
	security := must(credentials.NewClientTLSFromFile(p.network.folder+"/artifacts/tlsca-bundle.pem", ""))
	return must(grpc.NewClient(address(p.port), grpc.WithTransportCredentials(security), grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessageBytes))))
}

func (p *peer) start(settings ...string) {
	n := p.network
	log := must(os.OpenFile(n.folder+"/"+p.name+".log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644))
	defer log.Close()
	command := exec.Command(n.program, "node", "start")
	command.Env = slices.Concat(os.Environ(), strings.Split(string(n.read(p.name+".env")), "\n"), n.settings, settings)
	command.Stdout, command.Stderr, command.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	p.connection = p.dial()
	check(command.Start())
	running, ended := context.WithCancel(context.Background())
	p.process, p.running = command.Process, running
	go func() {
		_ = command.Wait()
		ended()
	}()
	p.await(func() {
		p.connection.ResetConnectBackoff()
		p.send(propose(n.admin, "", "cscc", "GetChannels", nil))
	})
}

func (p *peer) stop(signal os.Signal) {
	if p.process != nil {
		p.connection.Close()
		_ = p.process.Signal(signal) // The process may have ended.
		<-p.running.Done()
		p.process = nil
	}
}

// await repeats a step of the preparation until it succeeds.
func (p *peer) await(step func()) {
	deadline := time.Now().Add(timeout)
	for err := attempt(step); err != nil; err = attempt(step) {
		require(p.running.Err() == nil, "%s has ended", p.name)
		require(time.Now().Before(deadline), "timeout: %w", err)
		p.watch(pollInterval)
	}
}

// send uses the Endorser service, because a gateway could let the other peer do the work.
func (p *peer) send(t *transaction) *pb.ProposalResponse {
	call, cancel := context.WithTimeout(p.running, timeout)
	defer cancel()
	proposal := encode(&pb.Proposal{Header: encode(t.header), Payload: t.input})
	signed := &pb.SignedProposal{ProposalBytes: proposal, Signature: t.user.sign(proposal)}
	answer := must(pb.NewEndorserClient(p.connection).ProcessProposal(call, signed))
	require(answer.Response.GetStatus() == int32(cb.Status_SUCCESS), "%s: %s", p.name, answer.Response.GetMessage())
	return answer
}

func (p *peer) endorse(t *transaction) *transaction {
	answer := p.send(t)
	return t.seal(answer.Payload, answer.Endorsement)
}

func (p *peer) call(function string, keys span) *transaction {
	return p.endorse(propose(p.network.nextUser(), channelName, chaincodeName, function, must(json.Marshal(keys))))
}

func (p *peer) awaitCommit(t *transaction) {
	call, cancel := context.WithTimeout(p.running, timeout)
	defer cancel()
	request := encode(&gw.CommitStatusRequest{TransactionId: t.id, ChannelId: channelName, Identity: t.user.serialized})
	signed := &gw.SignedCommitStatusRequest{Request: request, Signature: t.user.sign(request)}
	code := must(gw.NewGatewayClient(p.connection).CommitStatus(call, signed)).Result
	require(code == pb.TxValidationCode_VALID, "%s has committed a transaction as %s", p.name, code)
}

// metric adds up the series that match a pattern.
func (p *peer) metric(pattern string) (sum int) {
	client := http.Client{Timeout: timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	answer := must(client.Get("http://" + address(p.port+operationsOffset) + "/metrics"))
	defer answer.Body.Close()
	for _, series := range regexp.MustCompile(`(?m)^`+pattern+`.* (\S+)$`).FindAllSubmatch(must(io.ReadAll(answer.Body)), -1) {
		sum += int(must(strconv.ParseFloat(string(series[1]), 64)))
	}
	return sum
}
