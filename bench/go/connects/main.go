// Connects many clients to a peer at once, while one that is connected already measures its calls. Each client makes a
// TLS handshake and calls gossip's Ping, which Fabric's peer answers too. It needs Go 1.24 and no modules:
//
//	go run bench/go/connects/main.go -peer localhost:7051 -tls USER/tls
//
// It ends with 1 if a client got no answer.
package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

const callInterval = 5 * time.Millisecond

var (
	peer    = flag.String("peer", "localhost:7051", "the peer's address")
	folder  = flag.String("tls", "", "a user's folder with ca.crt, client.crt and client.key")
	clients = flag.Int("clients", 1500, "clients that connect at once")
	group   = flag.String("group", "P-384", "the group of the key exchange: P-384, P-256 or X25519")
	isCrowd = flag.Bool("crowd", false, "only connect the clients")
	groups  = map[string]tls.CurveID{"P-384": tls.CurveP384, "P-256": tls.CurveP256, "X25519": tls.X25519}
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func readSettings() *tls.Config {
	curve, known := groups[*group]
	if !known {
		log.Fatalf("unknown group %q", *group)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(filepath.Join(*folder, "ca.crt"))))
	pair := must(tls.LoadX509KeyPair(filepath.Join(*folder, "client.crt"), filepath.Join(*folder, "client.key")))
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}, CurvePreferences: []tls.CurveID{curve}}
}

// newClient returns a client with a connection of its own, which its first call opens.
func newClient(settings *tls.Config) *http.Client {
	transport := &http.Transport{TLSClientConfig: settings.Clone(), ForceAttemptHTTP2: true}
	return &http.Client{Transport: transport, Timeout: time.Minute}
}

// ping returns how long the call took.
func ping(client *http.Client) (time.Duration, error) {
	start := time.Now()
	emptyMessage := bytes.NewReader(make([]byte, 5))
	request := must(http.NewRequest("POST", "https://"+*peer+"/gossip.Gossip/Ping", emptyMessage))
	request.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
	response, err := client.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return 0, err
	}
	if response.Trailer.Get("Grpc-Status") != "0" {
		return 0, fmt.Errorf("the call failed: %v %v", response.Header, response.Trailer)
	}
	return time.Since(start), nil
}

// measure calls at a steady rate, one call at a time, until goOn returns false, and prints the times.
func measure(title string, client *http.Client, goOn func(calls int) bool) {
	var times []float64
	turns := time.Tick(callInterval)
	for len(times) == 0 || goOn(len(times)) {
		times = append(times, must(ping(client)).Seconds()*1000)
		<-turns
	}
	slices.Sort(times)
	count := len(times)
	fmt.Printf("%s: %d calls, median %.2f ms, 99 %% %.2f ms, longest %.2f ms\n", title, count, times[count/2],
		times[count*99/100], times[count-1])
}

func connectCrowd(settings *tls.Config) {
	start := time.Now()
	outcomes := make(chan error)
	for range *clients {
		go func() {
			_, err := ping(newClient(settings))
			outcomes <- err
		}()
	}
	var failures []error
	for range *clients {
		if err := <-outcomes; err != nil {
			failures = append(failures, err)
		}
	}
	fmt.Printf("%d of %d clients answered after %.2f s\n", *clients-len(failures), *clients, time.Since(start).Seconds())
	if len(failures) > 0 {
		log.Fatal(failures[0])
	}
}

func main() {
	flag.Parse()
	settings := readSettings()
	if *isCrowd {
		connectCrowd(settings)
		return
	}
	connected := newClient(settings)
	must(ping(connected))
	measure("connected client, alone", connected, func(calls int) bool { return calls < 200 })

	// The crowd has a process of its own, or the connected client would wait for Go's scheduler.
	crowd := exec.Command(must(os.Executable()), append([]string{"-crowd"}, os.Args[1:]...)...)
	crowd.Stdout, crowd.Stderr = os.Stdout, os.Stderr
	ended := make(chan error, 1)
	go func() { ended <- crowd.Run() }()
	measure("connected client, meanwhile", connected, func(int) bool { return len(ended) == 0 })
	must(0, <-ended)
}
