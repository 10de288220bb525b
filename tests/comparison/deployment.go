package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"comparison/plan"
)

const (
	firstChaincodePort = 16000
	// A supervisor starts a crashed chaincode again after this time.
	restartDelay = time.Second

	offersCollection = "offers"

	firstOrganisation  = "OR('Org1MSP.member')"
	eitherOrganisation = "OR('Org1MSP.member','Org2MSP.member')"
)

// A deployment is the chaincode's definition, and the services of each organisation.
type deployment struct {
	network
	onCrash           func()
	services          [2][]*service
	sequence          int
	collectionChanges int
}

func (d *deployment) serviceOf(peer plan.Peer) *service {
	return d.services[peer.Organisation-1][d.serviceIndex(peer)]
}

// approveUpgrade starts, installs and approves new packages. The earlier services keep running for peers that are behind.
func (d *deployment) approveUpgrade() error {
	for i := range d.services {
		name := fmt.Sprintf("bank%d.org%d", d.sequence+1, i+1)
		// The last digit of the port is the service's index.
		prefix := fmt.Sprint("127.0.0.1:", firstChaincodePort/10+len(d.services)*d.sequence+i)
		id, err := d.ask("make_package", name, prefix+"{{.index}}")
		if err != nil {
			return err
		}
		peers := d.plan.PeersOf(i + 1)
		d.services[i] = make([]*service, d.serviceIndex(peers[len(peers)-1])+1)
		for index := range d.services[i] {
			if d.services[i][index], err = d.startService(name, id, fmt.Sprint(prefix, index)); err != nil {
				return err
			}
		}
		if err := d.doAt(names(peers), "install_package", name); err != nil {
			return err
		}
	}
	return d.approve()
}

func (d *deployment) startService(name, id, address string) (*service, error) {
	output, err := os.OpenFile(filepath.Join(d.folder, "logs", name+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	command := []string{os.Args[0], "chaincode", id, address}
	if d.plan.Shim != "Go" {
		command = []string{"node", inCheckout("tests/comparison/chaincode.js"), id, address}
	}
	s := &service{name: name, packageID: id, command: command, output: output, onCrash: d.onCrash}
	return s, errors.Join(s.start(), d.do("wait_port", address, "60"))
}

// approveCollections adds a collection, and lets the bank's go to one more peer.
func (d *deployment) approveCollections() error {
	d.collectionChanges++
	return d.approve()
}

func (d *deployment) approve() error { return d.approveFor(eitherOrganisation) }

// approveFor keeps the channel's endorsement policy, so public transfers need both organisations. Private ones need one
// member of the collections.
func (d *deployment) approveFor(members string) error {
	var collections []map[string]any
	for i := range d.collectionChanges + 1 {
		collections = append(collections, map[string]any{
			"name": collectionName(i), "policy": members, "endorsementPolicy": map[string]string{"signaturePolicy": members},
			"requiredPeerCount": d.plan.RequiredPeers, "maxPeerCount": d.plan.MaxPeers + d.collectionChanges, "memberOnlyRead": true,
		})
	}
	if d.plan.Lifetime > 0 {
		offers := maps.Clone(collections[0])
		offers["name"], offers["blockToLive"] = offersCollection, d.plan.Lifetime
		collections = append(collections, offers)
	}
	if err := writeJSON(d.folder+"/collections.json", collections); err != nil {
		return err
	}
	d.sequence++
	return d.do("approve", fmt.Sprint(d.sequence), d.services[0][0].packageID, d.services[1][0].packageID)
}

func (d *deployment) commit() error { return d.do("commit", fmt.Sprint(d.sequence)) }

func collectionName(number int) string { return fmt.Sprint("accounts", number) }

// A service is a process of one package.
type service struct {
	name, packageID string
	command         []string
	output          *os.File
	onCrash         func()
	process         atomic.Pointer[os.Process]
}

func (s *service) start() error {
	command := exec.Command(s.command[0], s.command[1:]...)
	command.Env = append(os.Environ(), "NODE_PATH="+nodeFolder()+"/node_modules", "CORE_CHAINCODE_LOGGING_LEVEL=ERROR")
	command.Stdout, command.Stderr = s.output, s.output
	if err := command.Start(); err != nil {
		return err
	}
	s.process.Store(command.Process)
	go func() {
		// A process that a signal has ended was killed on purpose.
		if _ = command.Wait(); !command.ProcessState.Exited() {
			return
		}
		s.onCrash()
		pause(restartDelay)
		if err := s.start(); err != nil {
			log.Fatal(err)
		}
	}()
	return nil
}

func (s *service) kill(downtime time.Duration) error {
	if err := s.process.Load().Kill(); err != nil {
		return err
	}
	pause(downtime)
	return s.start()
}

func (s *service) freeze(duration time.Duration) error {
	err := s.process.Load().Signal(syscall.SIGSTOP)
	pause(duration)
	return errors.Join(err, s.process.Load().Signal(syscall.SIGCONT))
}
