package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// links has the port of each peer and orderer, and disturbs the traffic between them in the kernel. All have the same
// address, so each runs with its port as its group ID, which becomes the mark of the connections that it opens.
// The connections of clients and chaincodes are never disturbed.
type links map[string]string

const slowLinkQueueBytes = 128 << 10

func (l links) markConnections() error {
	rules := `table ip links {
		chain marks { type filter hook output priority 0; }
		chain sending { type filter hook postrouting priority 0; }
		chain receiving { type filter hook input priority 0; }
	};`
	for _, port := range l {
		rules += fmt.Sprintf("add rule ip links marks ct state new meta skgid %[1]s ct mark set %[1]s;", port)
	}
	return run("nft", rules)
}

func (l links) set(machines []string) string {
	var ports []string
	for _, name := range machines {
		ports = append(ports, l[name])
	}
	return "{" + strings.Join(ports, ",") + "}"
}

// rules applies an action to the packets of one direction, whichever end has opened their connection.
func (l links) rules(chain string, senders, receivers []string, action string) string {
	return fmt.Sprintf("add rule ip links %[1]s ct mark %[2]s tcp dport %[3]s %[4]s; add rule ip links %[1]s ct mark %[3]s tcp sport %[2]s %[4]s;",
		chain, l.set(senders), l.set(receivers), action)
}

func keepRules(hold func(), rules ...string) error {
	if err := run("nft", rules...); err != nil {
		return err
	}
	hold()
	return run("nft", "flush chain ip links sending; flush chain ip links receiving")
}

// cut loses all packets, so that neither end is told.
func (l links) cut(these, those []string, hold func()) error {
	return keepRules(hold, l.rules("receiving", these, those, "drop"), l.rules("receiving", those, these, "drop"))
}

// isolate cuts machines off from all peers and orderers.
func (l links) isolate(machines []string, hold func()) error {
	return l.cut(machines, slices.Collect(maps.Keys(l)), hold)
}

// refuse resets each connection with its next packet, and refuses new ones.
func (l links) refuse(callers, servers []string, hold func()) error {
	return keepRules(hold, l.rules("receiving", callers, servers, "reject with tcp reset"))
}

// slowDown puts peers behind one line, which has the given rate in each direction.
func (l links) slowDown(peers []string, kilobits int, hold func()) error {
	tc := func(format string, values ...any) error {
		return run("tc", strings.Fields(fmt.Sprintf(format, values...))...)
	}
	err := tc("qdisc add dev lo root handle 1: htb")
	for _, class := range []string{"1:1", "1:2"} {
		err = errors.Join(err, tc("class add dev lo parent 1: classid %s htb rate %dkbit", class, kilobits),
			tc("qdisc add dev lo parent %s bfifo limit %d", class, slowLinkQueueBytes))
	}
	if err != nil {
		return err
	}
	all := slices.Collect(maps.Keys(l))
	err = keepRules(hold, l.rules("sending", peers, all, `meta priority set "1:1"`),
		l.rules("sending", all, peers, `meta priority set "1:2"`))
	return errors.Join(err, tc("qdisc del dev lo root"))
}
