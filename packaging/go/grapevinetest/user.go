package grapevinetest

import (
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-gateway/pkg/identity"
)

// A User is an identity of one of the network's organisations.
type User struct {
	Name  string
	MSPID string
	// Certificate and PrivateKey are PEM, for a client of your own.
	Certificate, PrivateKey []byte

	network *Network
}

// User returns a user, who is registered and enrolled if the name is new. With [Attr] the user gets a new certificate
// that has these attributes and none from earlier calls. "Admin" and "User1" exist already.
func (n *Network) User(name string, options ...UserOption) *User {
	n.t.Helper()
	request := userRequest{attributes: map[string]string{}}
	for _, option := range options {
		option(&request)
	}
	user := &User{Name: name, MSPID: n.Env(request.organization)["MSP_ID"], network: n}
	n.mutex.Lock()
	defer n.mutex.Unlock()
	flags := append(request.flags, n.attributeFlags(name+"@"+user.MSPID, request.attributes)...)
	certificate, key := n.layout.userFiles(user.MSPID, name)
	_, err := os.Stat(certificate)
	if err != nil || len(flags) > 0 {
		n.dev(slices.Concat([]string{"user", "add", "--org=" + user.MSPID}, flags, []string{"--", name})...)
	}
	user.Certificate, err = os.ReadFile(certificate)
	n.must(err)
	user.PrivateKey, err = os.ReadFile(key)
	n.must(err)
	return user
}

// An empty value in a flag removes the attribute.
func (n *Network) attributeFlags(user string, attributes map[string]string) (flags []string) {
	n.t.Helper()
	if len(attributes) == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		if name == "" || strings.Contains(name, "=") {
			n.t.Fatalf("%q cannot be the name of an attribute", name)
		}
		if !slices.Contains(n.attributeNames[user], name) {
			n.attributeNames[user] = append(n.attributeNames[user], name)
		}
	}
	for _, name := range n.attributeNames[user] {
		flags = append(flags, "--attr="+name+"="+attributes[name])
	}
	return flags
}

// Revoke revokes the user's certificates, and returns when the peers refuse them.
func (n *Network) Revoke(user *User) {
	n.t.Helper()
	n.dev("user", "revoke", "--org="+user.MSPID, "--", user.Name)
}

// Contract returns the contract of Fabric's gateway client, on a channel that has the chaincode.
func (u *User) Contract(chaincode string) *client.Contract {
	u.network.t.Helper()
	return u.Channel(u.network.layout.channelFor(u.MSPID, chaincode)).GetContract(chaincode)
}

// Channel returns the network of Fabric's gateway client, which has the events and named contracts. Calls go through a
// peer of the user's organisation, if the channel has one.
func (u *User) Channel(name string) *client.Network {
	n := u.network
	n.t.Helper()
	certificate, err := identity.CertificateFromPEM(u.Certificate)
	n.must(err)
	id, err := identity.NewX509Identity(u.MSPID, certificate)
	n.must(err)
	key, err := identity.PrivateKeyFromPEM(u.PrivateKey)
	n.must(err)
	sign, err := identity.NewPrivateKeySign(key)
	n.must(err)
	peer, err := n.layout.peerFor(u.MSPID, name)
	n.must(err)
	connection, err := n.connect(peer)
	n.must(err)
	connected, err := client.Connect(id, client.WithSign(sign), client.WithClientConnection(timedConnection{connection, &n.time, sign, n.process}))
	n.must(err)
	return connected.GetNetwork(name)
}
