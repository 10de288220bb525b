package grapevinetest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// A layout has the organisations, peers and channels of a running network, as its network.json lists them.
type layout struct {
	folder        string
	Listen        string
	TLS           bool
	Organizations []organization
	Peers         []node
	Channels      []channel
	Chaincodes    []definition
}

type organization struct{ MSPID, Folder, KeyFile string }

type node struct {
	Name, MSPID string
	Port        int
}

type channel struct {
	Name           string
	Members, Peers []string
}

type definition struct{ Name, Channel string }

func readLayout(folder string) (*layout, error) {
	text, err := os.ReadFile(filepath.Join(folder, "grapevine-dev", "network.json"))
	if err != nil {
		return nil, err
	}
	read := &layout{folder: folder}
	return read, json.Unmarshal(text, read)
}

// address returns where this machine reaches a peer.
func (l *layout) address(peer node) string {
	host := l.Listen
	if host == "" || host == "0.0.0.0" {
		host = "127.0.0.1"
	}
	return fmt.Sprintf("%s:%d", host, peer.Port)
}

// organization takes an MSP id that the network has.
func (l *layout) organization(mspID string) organization {
	return l.Organizations[slices.IndexFunc(l.Organizations, func(one organization) bool { return one.MSPID == mspID })]
}

func (l *layout) userFiles(mspID, name string) (certificate, key string) {
	own := l.organization(mspID)
	name += "@" + filepath.Base(own.Folder)
	msp := filepath.Join(l.folder, own.Folder, "users", name, "msp")
	return filepath.Join(msp, "signcerts", name+"-cert.pem"), filepath.Join(msp, "keystore", own.KeyFile)
}

func (l *layout) tlsRoot(mspID string) string {
	folder := l.organization(mspID).Folder
	return filepath.Join(l.folder, folder, "tlsca", "tlsca."+filepath.Base(folder)+"-cert.pem")
}

// channelFor returns the organisation's first channel, preferring those that have the chaincode.
func (l *layout) channelFor(mspID, chaincode string) string {
	candidates := slices.DeleteFunc(slices.Clone(l.Channels), func(one channel) bool {
		return !slices.Contains(l.Chaincodes, definition{chaincode, one.Name})
	})
	if len(candidates) == 0 {
		candidates = l.Channels
	}
	own := slices.IndexFunc(candidates, func(one channel) bool { return slices.Contains(one.Members, mspID) })
	return candidates[max(own, 0)].Name
}

// peerFor returns the organisation's first peer in the channel, else the channel's first peer.
func (l *layout) peerFor(mspID, name string) (node, error) {
	index := slices.IndexFunc(l.Channels, func(one channel) bool { return one.Name == name })
	if index < 0 {
		return node{}, fmt.Errorf("the network has no channel %q", name)
	}
	joined := slices.DeleteFunc(slices.Clone(l.Peers), func(one node) bool {
		return !slices.Contains(l.Channels[index].Peers, one.Name)
	})
	own := slices.IndexFunc(joined, func(one node) bool { return one.MSPID == mspID })
	return joined[max(own, 0)], nil
}
