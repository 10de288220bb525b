// Has the inputs that show which values count as JSON with CouchDB. Only those may not have reserved fields.
package main

func writeOf(value string) func(*network) outcome {
	return func(n *network) outcome {
		if !*hasCouchDB {
			return outcome{notChecked: "needs the folder of a CouchDB release in COUCHDB"}
		}
		return n.order(n.call(plainChaincode, writing(n.newName(), value), n.endorsers[0]).envelope())
	}
}

func couchDBInputs() []input {
	return []input{
		{"CouchDB: a reserved field", "24", "", writeOf(`{"_id":"1"}`)},
		{"CouchDB: a reserved field beside invalid UTF-8", "0", "24", writeOf("{\"_id\":\"1\",\"text\":\"\xe4\"}")},
		{"CouchDB: a reserved field beside half a surrogate pair", "0", "24", writeOf(`{"_id":"1","text":"\ud800"}`)},
		{"CouchDB: a reserved field beside a repeated name", "0", "24", writeOf(`{"_id":"1","text":1,"text":2}`)},
	}
}
