// Sends unusual transactions through a real orderer, and compares what a Fabric peer and a Grapevine peer make of them.
// It prints one row of run.sh's table for each input, and exits with status 1 if a row fails. cases/release.sh runs it.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"regexp"
	"slices"
	"strings"
)

var (
	cryptoFolder     = flag.String("crypto", "", "the folder that cryptogen made for the network")
	idemixFolder     = flag.String("idemix", "", "the folder tests/data/idemix")
	channel          = flag.String("channel", "", "a channel that has only its genesis block")
	ordererAddress   = flag.String("orderer", "", "the orderer's address")
	fabricAddress    = flag.String("fabric", "", "the Fabric peer's address")
	grapevineAddress = flag.String("grapevine", "", "the Grapevine peer's address")
	operations       = flag.String("operations", "", "the address of the Grapevine peer's operations endpoint")
	isOlderLine      = flag.Bool("older", false, "the orderer and the Fabric peer are of the line 2.5")
	hasCouchDB       = flag.Bool("couchdb", false, "both peers have the state database CouchDB")
	only             = flag.String("only", "", "send only the inputs whose names match")
)

// An input shows one rule of validation.
type input struct {
	name string
	// The outcome of the newest reference release: the codes of the transactions in question, or refused.
	codes string
	// The outcome of the reference release of the line 2.5, if it is another.
	older string
	send  func(*network) outcome
}

const (
	refused = "refused"  // The orderer refuses the transaction or the configuration.
	notSent = "not sent" // The input concerns a rule of the newest line only.
)

// An outcome has what each peer made of an input.
type outcome struct {
	fabric, grapevine string
	notChecked        string // the reason, if the input could not be sent
}

// Reports whether both peers have found one transaction or configuration valid.
func (o outcome) isValid() bool { return o.fabric == "0" && o.grapevine == "0" }

// Returns the outcome that the input must have with the line under test.
func (i input) expected() outcome {
	switch {
	case !*isOlderLine || i.older == "":
		return outcome{fabric: i.codes, grapevine: i.codes}
	case i.older == refused || i.codes == refused:
		// The orderer decides what the peers see. A configuration that only the older line loads keeps its meaning.
		return outcome{fabric: i.older, grapevine: i.older}
	}
	return outcome{fabric: i.older, grapevine: i.codes}
}

// Commit hashes differ for good once the codes have, so such inputs come last.
func (i input) rank() int {
	if expected := i.expected(); expected.fabric != expected.grapevine {
		return 1
	}
	return 0
}

// Sends the input, and returns the result and the evidence of its row.
func (i input) try(n *network) (result, evidence string) {
	if *isOlderLine && i.older == notSent {
		return "not applicable", "the rule is one of the newest line"
	}
	got, expected := i.send(n), i.expected()
	if got.notChecked != "" && n.failure == nil {
		return "not checked", got.notChecked
	}
	evidence = fmt.Sprintf("Fabric: %s; Grapevine: %s", got.fabric, got.grapevine)
	switch {
	case n.failure != nil:
		return "FAIL", fmt.Sprintf("%s; %v", evidence, n.failure)
	case n.disagreement != nil:
		evidence, n.disagreement = fmt.Sprintf("%s; %v", evidence, n.disagreement), nil
		return "FAIL", evidence
	case got != expected:
		return "FAIL", fmt.Sprintf("%s; expected were %s and %s", evidence, expected.fabric, expected.grapevine)
	case got.fabric == refused:
		return "pass", "the orderer refuses it"
	case got.fabric != got.grapevine:
		return "pass", evidence + "; the lines are known to differ"
	case n.hasForked:
		return "pass", evidence + "; commit hashes have differed since an earlier input"
	}
	return "pass", evidence + "; equal commit hashes"
}

func main() {
	flag.Parse()
	selected := must(regexp.Compile(*only))
	inputs := slices.Concat(certificateInputs(), idemixInputs(), policyInputs(), couchDBInputs(), malformedInputs())
	inputs = slices.DeleteFunc(inputs, func(i input) bool { return !selected.MatchString(i.name) })
	if len(inputs) == 0 {
		log.Fatalf("no input matches %q", *only)
	}
	slices.SortStableFunc(inputs, func(a, b input) int { return a.rank() - b.rank() })

	n := connect()
	n.define(plainChaincode, anyOf(role(org1, peerRole)))
	n.define(guestChaincode, anyOf(role(guestMSP, memberRole)))
	if err := errors.Join(n.failure, n.disagreement); err != nil {
		log.Fatal(err)
	}
	status := 0
	for done, i := range inputs {
		if n.failure != nil {
			fmt.Printf("| codes | the remaining %d inputs | not checked | the last one got no code |\n", len(inputs)-done)
			break
		}
		result, evidence := i.try(n)
		fmt.Printf("| codes | %s | %s | %s |\n", i.name, result, strings.ReplaceAll(evidence, "\n", "; "))
		if result == "FAIL" {
			status = 1
		}
	}
	os.Exit(status)
}

// Ends the program for an error that says nothing about the peers.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
