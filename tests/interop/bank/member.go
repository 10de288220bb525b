package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-gateway/pkg/identity"
	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/proto"
)

const (
	channelName    = "mychannel"
	chaincodeName  = "bank"
	callTimeout    = 30 * time.Second
	reconnectDelay = 2 * time.Second

	operationsPortOffset = 2
)

// A member is a peer of the network, with the connection of a user of its organisation.
type member struct {
	name         string
	organisation string
	folder       string
	metricsURL   string
	network      *client.Network
	contract     *client.Contract
	endorser     peer.EndorserClient
	sign         identity.Sign
}

func connectAll(folder string, peers []string) ([]*member, error) {
	var members []*member
	for _, argument := range peers {
		name, port, _ := strings.Cut(argument, "=")
		_, organisation, _ := strings.Cut(name, ".")
		number, err := strconv.Atoi(port)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		metricsURL := fmt.Sprintf("http://127.0.0.1:%d/metrics", number+operationsPortOffset)
		added := &member{name: name, organisation: organisation, folder: folder, metricsURL: metricsURL}
		if err := added.connect("127.0.0.1:" + port); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		members = append(members, added)
	}
	return members, nil
}

type user struct {
	mspID       string
	certificate []byte
}

func (u user) MspID() string       { return u.mspID }
func (u user) Credentials() []byte { return u.certificate }

func (m *member) connect(address string) error {
	domain := m.organisation + ".example.com"
	home := filepath.Join(m.folder, "crypto/peerOrganizations", domain, "users/User1@"+domain)
	certificateFile := home + "/msp/signcerts/User1@" + domain + "-cert.pem"
	certificate, certificateErr := os.ReadFile(certificateFile)
	enrolment, enrolmentErr := tls.LoadX509KeyPair(certificateFile, home+"/msp/keystore/priv_sk")
	pair, pairErr := tls.LoadX509KeyPair(home+"/tls/client.crt", home+"/tls/client.key")
	root, rootErr := os.ReadFile(home + "/tls/ca.crt")
	if err := errors.Join(certificateErr, enrolmentErr, pairErr, rootErr); err != nil {
		return err
	}
	secure := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool()}
	secure.RootCAs.AppendCertsFromPEM(root)
	steadily := backoff.Config{BaseDelay: reconnectDelay, Multiplier: 1, MaxDelay: reconnectDelay}
	connection, err := grpc.NewClient(address, grpc.WithTransportCredentials(credentials.NewTLS(secure)),
		grpc.WithNoProxy(), grpc.WithConnectParams(grpc.ConnectParams{Backoff: steadily, MinConnectTimeout: callTimeout}))
	if err != nil {
		return err
	}
	if m.sign, err = identity.NewPrivateKeySign(enrolment.PrivateKey); err != nil {
		return err
	}
	connected, err := client.Connect(user{"O" + m.organisation[1:] + "MSP", certificate}, client.WithSign(m.sign),
		client.WithClientConnection(connection), client.WithTLSClientCertificateHash(digest(pair.Certificate[0])),
		client.WithEvaluateTimeout(callTimeout), client.WithEndorseTimeout(callTimeout),
		client.WithSubmitTimeout(callTimeout), client.WithCommitStatusTimeout(callTimeout))
	if err != nil {
		return err
	}
	m.network = connected.GetNetwork(channelName)
	m.contract = m.network.GetContract(chaincodeName)
	m.endorser = peer.NewEndorserClient(connection)
	return nil
}

// ask executes a function at this very peer. The gateway could choose another one.
func (m *member) ask(chaincode, function string, arguments ...string) ([]byte, error) {
	proposal, err := m.network.GetContract(chaincode).NewProposal(function, client.WithArguments(arguments...))
	if err != nil {
		return nil, err
	}
	var proposed gateway.ProposedTransaction
	serialized, err := proposal.Bytes()
	if err = errors.Join(err, proto.Unmarshal(serialized, &proposed)); err != nil {
		return nil, err
	}
	if proposed.Proposal.Signature, err = m.sign(proposal.Digest()); err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	answer, err := m.endorser.ProcessProposal(limited, proposed.Proposal)
	if err != nil {
		return nil, err
	}
	if answer.GetResponse().GetStatus() != 200 {
		return nil, errors.New(answer.GetResponse().GetMessage())
	}
	return answer.Response.Payload, nil
}

// dataFolder ends with a slash, so that a walk follows a link to another file system.
func (m *member) dataFolder() string { return filepath.Join(m.folder, "data", m.name) + "/" }

// recorded returns the first number of a file that the scripts keep for this peer, or 0.
func (m *member) recorded(kind string) (number uint64) {
	text, _ := os.ReadFile(filepath.Join(m.folder, "state", kind, m.name))
	_, _ = fmt.Sscan(string(text), &number)
	return number
}
