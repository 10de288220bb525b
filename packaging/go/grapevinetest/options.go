package grapevinetest

// An Option describes a part of the network for [Start]. Relative paths start from the folder of the test's package.
type Option struct{ args []string }

// Args passes further arguments to `grapevine dev`, such as "--block-time", "2s".
func Args(args ...string) Option { return Option{args} }

// Chaincode builds and starts the chaincode in a folder, in any language. It is defined on the first channel, unless
// the name has the form "name@channel".
func Chaincode(name, path string) Option {
	// To `grapevine dev` an empty path means that the developer starts the chaincode.
	if path == "" {
		path = "."
	}
	return Args("--chaincode=" + name + "=" + path)
}

// Policy sets a chaincode's endorsement policy, such as "OR('Org1MSP.peer')". The default is a majority.
func Policy(chaincode, policy string) Option { return Args("--policy=" + chaincode + "=" + policy) }

// Collections names the file with a chaincode's collections. The default is collections_config.json in its folder.
func Collections(chaincode, file string) Option {
	return Args("--collections=" + chaincode + "=" + file)
}

// File names the network's description. The default is grapevine-dev.yaml, if there is one.
func File(path string) Option { return Args("--file=" + path) }

// Organizations sets the MSP ids of the organisations, which have one peer each. The default is Org1MSP and Org2MSP.
func Organizations(mspIDs ...string) Option { return repeated("--org=", mspIDs) }

// Channels sets the names of the channels. The default is mychannel.
func Channels(names ...string) Option { return repeated("--channel=", names) }

// CouchDB lets the peers answer rich queries.
func CouchDB() Option { return Args("--couchdb") }

// Deprecated: NoStaleCode has no effect, because calls always fail after an edit that does not build.
func NoStaleCode() Option { return Args() }

// Check runs the network with --check. If that fails, the test fails when it ends. Warnings fail it only with
// Args("--strict").
func Check() Option { return Args("--check") }

// Coverage writes each chaincode's coverage to a subfolder with its name when the test ends.
func Coverage(folder string) Option { return Args("--coverage=" + folder) }

func repeated(flag string, values []string) (option Option) {
	for _, value := range values {
		option.args = append(option.args, flag+value)
	}
	return option
}

// A UserOption describes a user for [Network.User].
type UserOption func(*userRequest)

type userRequest struct {
	organization string
	attributes   map[string]string
	flags        []string
}

// Attr puts an attribute into the user's certificate. An empty value leaves it out.
func Attr(name, value string) UserOption {
	return func(request *userRequest) { request.attributes[name] = value }
}

// Org names the user's organisation, as "Org2" or by its MSP id. The default is the first one.
func Org(name string) UserOption {
	return func(request *userRequest) { request.organization = name }
}

// Type sets the user's role: "client", which is the default, "admin", "peer" or "orderer".
func Type(role string) UserOption {
	return func(request *userRequest) { request.flags = append(request.flags, "--type="+role) }
}

// Affiliation sets the user's affiliation, such as "org1.department1".
func Affiliation(path string) UserOption {
	return func(request *userRequest) { request.flags = append(request.flags, "--affiliation="+path) }
}
