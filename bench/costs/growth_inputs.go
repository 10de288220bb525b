package main

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
)

// sizes describes a network and a project.
type sizes struct{ documents, numbers, transactions, collections, chaincodes, folders, organisations int }

// drawSizes returns between the usual size and half as much again of each kind, multiplied by scale.
func drawSizes(seed uint64, scale int) sizes {
	random := rand.New(rand.NewPCG(seed, 1))
	draw := func(usual int) int {
		return scale * max(1, int(float64(usual)**usualShare*(1+random.Float64()/2)))
	}
	return sizes{draw(5000), draw(20000), draw(50), draw(40), draw(5), draw(200), draw(3)}
}

func writeFile(path string, content []byte) {
	check(os.MkdirAll(filepath.Dir(path), 0o755))
	check(os.WriteFile(path, content, 0o644))
}

// listOf joins count elements between two brackets.
func listOf(brackets string, count int, element func(i int) string) []byte {
	text := bytes.NewBufferString(brackets[:1])
	for i := range count {
		if i > 0 {
			text.WriteByte(',')
		}
		text.WriteString(element(i))
	}
	text.WriteString(brackets[1:])
	return text.Bytes()
}

// writeInputs writes the files that the probes name, and returns the key of one document.
func writeInputs(folder string, size sizes, seed uint64) (key string) {
	random := rand.New(rand.NewPCG(seed, 2))
	word := func(letters int) string {
		text := make([]byte, letters)
		for i := range text {
			text[i] = byte('a' + random.IntN(26))
		}
		return string(text)
	}
	writeFile(folder+"/documents.json", listOf("{}", size.documents, func(i int) string {
		key = fmt.Sprint(word(4+random.IntN(20)), i)
		return fmt.Sprintf(`%q:{"owner":%q,"size":%d,"note":%q}`, key, word(8), random.IntN(1000), word(random.IntN(300)))
	}))
	writeFile(folder+"/numbers.json", listOf("{}", size.numbers, func(i int) string {
		return fmt.Sprintf(`"%s%d":%d`, word(1), i, random.IntN(1000))
	}))
	for name, count := range map[string]int{"collections.json": size.collections, "more.json": size.collections + 1} {
		writeFile(folder+"/"+name, listOf("[]", count, func(i int) string {
			return fmt.Sprintf(`{"name":"c%d","policy":"OR('Org1MSP.member','Org2MSP.member')","requiredPeerCount":0,"maxPeerCount":1}`, i)
		}))
	}
	writeFile(folder+"/sources/package.json", []byte(`{"name":"other","version":"1.0.0","scripts":{"start":"fabric-chaincode-node start"}}`))
	writeFile(folder+"/sources/index.js", []byte("exports.contracts = [];"))
	for i := range size.folders {
		path := fmt.Sprintf("%s/sources/%s/%s%d/", folder, word(1), word(6), i)
		writeFile(path+".gitignore", []byte(strings.Join([]string{"*." + word(4), word(8) + "/", "/" + word(8)}, "\n")))
		for range 10 {
			writeFile(path+word(10)+".js", []byte("// "+word(random.IntN(1000))))
		}
	}
	return key
}
