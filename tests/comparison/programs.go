package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"comparison/plan"

	"go.yaml.in/yaml/v3"
)

const (
	// The variables GRAPEVINE and CONTROL have this value for the seed's Fabric peer.
	fabricProgram = "fabric"
	nodeProject   = "tests/interop/docker/node"
)

func programOf(side string) string {
	if side == "tested" {
		return cmp.Or(os.Getenv("GRAPEVINE"), inCheckout("build/release/src/grapevine"))
	}
	return cmp.Or(os.Getenv("CONTROL"), fabricProgram)
}

// fabricOf returns Fabric's peer and its sample file.
func fabricOf(p plan.Plan) (program, sample string) {
	if p.FabricVersion == 2 {
		return os.Getenv("FABRIC2_BIN") + "/peer", os.Getenv("FABRIC2_CFG") + "/core.yaml"
	}
	return os.Getenv("FABRIC_BIN") + "/peer", os.Getenv("FABRIC_CFG") + "/core.yaml"
}

// prepare checks that all is there that the plans need, and installs the shim for Node.js.
func prepare(plans []plan.Plan) error {
	programs := []string{"unshare", "setpriv", "ip", "tc", "nft", "jq", programOf("tested"), programOf("control")}
	for _, name := range []string{"peer", "orderer", "osnadmin", "cryptogen", "configtxgen", "configtxlator"} {
		programs = append(programs, os.Getenv("FABRIC_BIN")+"/"+name)
	}
	needsNode := false
	for _, p := range plans {
		program, sample := fabricOf(p)
		if _, err := os.Stat(sample); err != nil {
			return fmt.Errorf("%w: seed %d needs the sample of Fabric %d (see README.md): %w", errSkipped, p.Seed, p.FabricVersion, err)
		}
		programs = append(programs, program)
		if p.File == plan.Chart {
			programs = append(programs, "helm")
		}
		needsNode = needsNode || p.Shim != "Go"
	}
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil && program != fabricProgram {
			return fmt.Errorf("%w: a program is missing (see README.md): %w", errSkipped, err)
		}
	}
	if os.Geteuid() != 0 {
		return fmt.Errorf("%w: only root can make the namespaces", errSkipped)
	}
	if _, err := os.Stat(nodeFolder() + "/node_modules/.package-lock.json"); err == nil || !needsNode {
		return nil
	}
	return errors.Join(run("cp", "-rT", inCheckout(nodeProject), nodeFolder()),
		run("npm", "ci", "--prefix", nodeFolder(), "--no-audit", "--no-fund", "--ignore-scripts"))
}

func nodeFolder() string { return inCheckout("build/comparison/node") }

// programAndFile returns what a peer runs on a side, and the text of its core.yaml.
func programAndFile(p plan.Plan, peer plan.Peer, side string) (program, text string, err error) {
	program, path := fabricOf(p)
	if peer.IsTested && programOf(side) != fabricProgram {
		program = programOf(side)
		switch p.File {
		case plan.Chart:
			text, err = renderChart()
			return program, text, err
		case plan.Package, plan.Image:
			path = inCheckout(string(p.File))
		}
	}
	content, err := os.ReadFile(path)
	// The peers must not use the host's Docker, and the builder of Fabric's image is not installed.
	return program, strings.NewReplacer("unix:///var/run/docker.sock", "",
		"/opt/hyperledger/ccaas_builder", inCheckout("tests/interop/network/builders/ccaas")).Replace(string(content)), err
}

// renderChart returns the core.yaml of a release that sets only the required values.
func renderChart() (string, error) {
	manifests, err := outputOf(exec.Command("helm", "template", "org", inCheckout(string(plan.Chart)),
		"--set", "mspId=Org1MSP,peers[0].secret=peer0"))
	for documents := yaml.NewDecoder(strings.NewReader(manifests)); err == nil; {
		var object struct{ Data map[string]string }
		err = documents.Decode(&object)
		for _, text := range object.Data {
			if strings.Contains(text, "localMspId") {
				return text, nil
			}
		}
	}
	return "", fmt.Errorf("the chart gives no core.yaml: %w", err)
}
