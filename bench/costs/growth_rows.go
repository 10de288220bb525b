package main

// A probe is one command or route. Its line is split at blanks, and then its variables are replaced.
type probe struct {
	line   string
	isFlat bool // Its answer has the same size in both networks, so its cost should not grow either.
}

func flat(lines ...string) (probes []probe) {
	for _, line := range lines {
		probes = append(probes, probe{line, true})
	}
	return probes
}

func linear(lines ...string) (probes []probe) {
	for _, line := range lines {
		probes = append(probes, probe{line, false})
	}
	return probes
}

const (
	inChannel      = "channel=mychannel&chaincode=costs"
	nextDefinition = " -C mychannel -n other -v 1 --sequence 1 --collections-config more.json"
	toOrderer      = " -o $ORDERER_ADDRESS --tls --cafile $ORDERER_CA"
)

// loadingProbes fill the network, before the chaincode's transactions.
var loadingProbes = linear("state load costs documents.json", "state load costs documents.json --collection c0",
	"state load bare numbers.json")

// runningProbes ask the running network, in this order.
var runningProbes = [][]probe{
	flat("state get costs $KEY", "state get costs $KEY --collection c0", "state list costs --limit 10", "tx $TX",
		"channel list", "channel getinfo", "channel fetch config config.block", "channel tail --from newest --no-wait",
		"peers", "relay check", "dev env", "dev list", "dev hold", "dev cut", "dev release",
		"dev user add alice", "dev user revoke alice", "chaincode outcome $TX", "chaincode status bare",
		"chaincode query costs read $PUBLIC", "chaincode query costs read $PRIVATE",
		"chaincode invoke costs write $PUBLIC", "chaincode invoke costs write $PRIVATE",
		"chaincode invoke costs purge $PRIVATE", "privatedata accept-loss -c mychannel costs c0",
		"peer channel list", "peer channel getinfo -c mychannel", "peer channel fetch newest newest.block -c mychannel",
		"peer chaincode query -C mychannel -n costs -c $READ", "peer chaincode invoke -C mychannel -n costs -c $READ"+toOrderer,
		"peer snapshot listpending -c mychannel --tlsRootCertFile $CORE_PEER_TLS_ROOTCERT_FILE",
		"GET /healthz", "GET /readyz", "GET /version", "GET /logspec", "GET /", "GET /network",
		"GET /ledger/keys.json?"+inChannel, "GET /ledger/keys.json?collection=c0&"+inChannel,
		"GET /ledger/key.json?key=$WRITTEN&"+inChannel,
		"GET /ledger/blocks.json?channel=mychannel", "GET /ledger/transactions.json?channel=mychannel",
		"GET /ledger/transaction.json?channel=mychannel&id=$TX", "GET /ledger/members.json?channel=mychannel",
		"GET /ledger/users.json?channel=mychannel", "GET /ledger/call.json?channel=mychannel&id=$TX"),
	linear("state list costs", "state list costs --json", "state list costs --collection c0", "state get costs $WRITTEN --history",
		`state query costs {"selector":{"owner":"nobody"}}`, `state query costs {"selector":{"owner":{"$$regex":"^z.*q"}}}`,
		"tx $LOAD", "tx $LOAD --whole", "channel tail --no-wait", "node status", "privatedata status", "chaincode status",
		"chaincode deploy other=sources --dry-run", "peer lifecycle chaincode package sources.tgz -p sources -l node --label other",
		"peer lifecycle chaincode install sources.tgz", "peer lifecycle chaincode queryinstalled",
		"peer lifecycle chaincode querycommitted -C mychannel", "peer lifecycle chaincode queryapproved -C mychannel -n costs",
		"peer lifecycle chaincode checkcommitreadiness"+nextDefinition, "peer lifecycle chaincode approveformyorg"+nextDefinition+toOrderer,
		"GET /metrics", "GET /troubles", "GET /network.json", "GET /transactions.json", "GET /ledger/builds.json",
		"GET /ledger/overview.json", "GET /ledger/calls.json?channel=mychannel", "GET /ledger/activity.json?channel=mychannel",
		"GET /ledger/chaincodes.json?"+inChannel, "GET /ledger/definitions.json?channel=mychannel",
		"GET /ledger/keys.json?text=absent&"+inChannel, "GET /ledger/keys.json?text=absent&collection=c0&"+inChannel,
		// The page of a key reads the transactions that wrote it, and that of $KEY has all documents.
		"GET /ledger/key.json?key=$KEY&"+inChannel, "GET /ledger/key.json?collection=c0&key=$KEY&"+inChannel,
		"GET /ledger/search.json?channel=mychannel&text=$KEY", "GET /ledger/whole.json?channel=mychannel&id=$LOAD",
		"GET /ledger/query.json?query=%7B%22selector%22:%7B%7D%7D&"+inChannel,
		"snapshot --out $WORK/snapshot", "backup $WORK/backup", "backup --verify $WORK/backup", "dev save all", "dev restore all",
		"channel leave -c mychannel", "channel join -b network/channel-artifacts/mychannel.block"),
}

// stoppedProbes run after the network has ended. The later ones destroy its data.
var stoppedProbes = linear("dev $NETWORK --run true", "dev $NETWORK --collections costs=more.json --run true",
	"dev --port 0 --folder imported --state snapshot --run true", "dev --port 0 --folder many --orgs $ORGANISATIONS --run true",
	"ledger info $LEDGERS", "ledger verify $LEDGERS", "ledger audit $LEDGERS --couchdb", "ledger unpack $LEDGERS",
	"node check", "node start --ready-fd 3", "node pause -c mychannel", "node resume -c mychannel", "node rebuild-dbs",
	"node rollback -c mychannel -b 5", "node reset", "node unjoin -c mychannel")

// sizeless has the commands that no size of a network or project concerns.
var sizeless = []string{"dev new", "dev stop", "node upgrade-dbs", "peer version"}
