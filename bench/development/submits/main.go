// Submits transactions one after the other with Fabric's gateway client for Go, for compare.sh. It takes the
// variables of `grapevine dev env`, and prints the time of each submit and its own CPU time as JSON, in milliseconds.
package main

import (
	"encoding/json"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/hyperledger/fabric-gateway/pkg/client"
	"github.com/hyperledger/fabric-gateway/pkg/identity"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

const submits = 1000

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func onlyFile(variable string) []byte {
	folder := os.Getenv(variable)
	return must(os.ReadFile(filepath.Join(folder, must(os.ReadDir(folder))[0].Name())))
}

func cpuMilliseconds() float64 {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e6
}

func main() {
	tls := must(credentials.NewClientTLSFromFile(os.Getenv("TLS_CERT_PATH"), ""))
	connection := must(grpc.NewClient(os.Getenv("PEER_ENDPOINT"), grpc.WithTransportCredentials(tls)))
	user := must(identity.NewX509Identity(os.Getenv("MSP_ID"), must(identity.CertificateFromPEM(onlyFile("CERT_DIRECTORY_PATH")))))
	sign := must(identity.NewPrivateKeySign(must(identity.PrivateKeyFromPEM(onlyFile("KEY_DIRECTORY_PATH")))))
	gateway := must(client.Connect(user, client.WithSign(sign), client.WithClientConnection(connection)))
	contract := gateway.GetNetwork(os.Getenv("CHANNEL_NAME")).GetContract("assets")

	must(contract.SubmitTransaction("Create", "go", "Tom"))
	cpu := cpuMilliseconds()
	var durations []float64
	for i := range submits {
		start := time.Now()
		must(contract.SubmitTransaction("Transfer", "go", "owner"+strconv.Itoa(i)))
		durations = append(durations, time.Since(start).Seconds()*1000)
	}
	must(0, json.NewEncoder(os.Stdout).Encode(map[string]any{"durations": durations, "cpu": cpuMilliseconds() - cpu}))
}
