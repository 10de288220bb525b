package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"

	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// A route is asked so often, because one answer takes too little time to measure.
const requestsOfARoute = 10

// A devNetwork is one `grapevine dev` with its project. Its chaincode runs in this process.
type devNetwork struct {
	program, folder string
	variables       map[string]string // The probes' lines and the commands both get these.
	page            *url.URL
	dev             *peer // It is nil while the network does not run.
}

// A demand has the seconds of CPU of a command and the network together, and the bytes of the larger one.
type demand struct{ cpu, memory float64 }

func (n *devNetwork) expand(text string) string {
	return os.Expand(text, func(name string) string {
		value, isKnown := n.variables[name]
		require(isKnown, "there is no variable %s", name)
		return value
	})
}

func (n *devNetwork) command(line string) *exec.Cmd {
	words := strings.Fields(strings.ReplaceAll(line, "$NETWORK", n.variables["NETWORK"]))
	for i := range words {
		words[i] = n.expand(words[i])
	}
	command := exec.Command(n.program, words...)
	command.Dir, command.Env = n.folder, os.Environ()
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	for name, value := range n.variables {
		if name != "$" && (n.dev != nil || name != "GRAPEVINE_DEV") {
			command.Env = append(command.Env, name+"="+value)
		}
	}
	return command
}

// execute runs a command, whose output goes to a file so that this process stays small. A peer is stopped once it is ready.
func (n *devNetwork) execute(line string) demand {
	output := must(os.Create(n.folder + "/output"))
	defer output.Close()
	var problems strings.Builder
	command := n.command(line)
	command.Stdout, command.Stderr = output, &problems
	ready, readyEnd, err := os.Pipe()
	check(err)
	defer ready.Close()
	command.ExtraFiles = []*os.File{readyEnd}
	err = command.Start()
	readyEnd.Close()
	check(err)
	if strings.Contains(line, "--ready-fd 3") {
		_, _ = ready.Read(make([]byte, 1))          // Wait reports a peer that has ended instead.
		_ = command.Process.Signal(syscall.SIGTERM) // The process may have ended.
	}
	err = command.Wait()
	// These commands report their findings by the status 1.
	isFinding := command.ProcessState.ExitCode() == 1 && (line == "relay check" || line == "node check")
	require(err == nil || isFinding, "%w: %.500s", err, problems.String())
	state := command.ProcessState
	return demand{(state.UserTime() + state.SystemTime()).Seconds(), float64(state.SysUsage().(*syscall.Rusage).Maxrss) * 1024}
}

func (n *devNetwork) output() []byte { return must(os.ReadFile(n.folder + "/output")) }

func (n *devNetwork) request(path string) {
	address := must(n.page.Parse(n.expand(path)))
	address.RawQuery = strings.Trim(address.RawQuery+"&"+n.page.RawQuery, "&")
	client := http.Client{Timeout: timeout, Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	for range requestsOfARoute {
		answer := must(client.Get(address.String()))
		beginning := must(io.ReadAll(io.LimitReader(answer.Body, 300)))
		must(io.Copy(io.Discard, answer.Body))
		check(answer.Body.Close())
		// The chaincodes that nobody has started are troubles.
		require(answer.StatusCode == http.StatusOK || path == "/troubles", "%s: %s", answer.Status, beginning)
	}
}

// measure includes what the network does afterwards, until it is quiet.
func (n *devNetwork) measure(line string) (used demand) {
	if n.dev == nil {
		return n.execute(line)
	}
	process := fmt.Sprint("/proc/", n.dev.process.Pid)
	check(os.WriteFile(process+"/clear_refs", []byte("5"), 0)) // This resets the peak of its memory.
	before := n.dev.cpu()
	if path, isRoute := strings.CutPrefix(line, "GET "); isRoute {
		n.request(path)
	} else {
		used = n.execute(line)
	}
	n.dev.awaitQuiet()
	status := strings.Join(strings.Fields(string(must(os.ReadFile(process+"/status")))), " ")
	return demand{used.cpu + n.dev.cpu() - before, max(used.memory, counter(status, "VmHWM")*1024)}
}

func (n *devNetwork) start() {
	log := must(os.Create(n.folder + "/dev.log"))
	defer log.Close()
	command := n.command("dev $NETWORK --collections costs=collections.json")
	command.Stdout, command.Stderr = log, log
	check(command.Start())
	running, ended := context.WithCancel(context.Background())
	n.dev = &peer{name: "the network", process: command.Process, running: running}
	go func() {
		_ = command.Wait()
		ended()
	}()
	var printed string
	n.dev.await(func() {
		printed = string(must(os.ReadFile(log.Name())))
		address := regexp.MustCompile(`http://127\S+`).FindString(printed)
		require(address != "", "the network has not printed its page")
		n.page = must(url.Parse(address))
		n.execute("dev env --folder network")
	})
	for _, variable := range regexp.MustCompile(`export (\w+)='(.*)'`).FindAllStringSubmatch(string(n.output()), -1) {
		n.variables[variable[1]] = variable[2]
	}
	for _, hint := range regexp.MustCompile(`NAME=(costs:\S+),.* (127\S+)`).FindAllStringSubmatch(printed, -1) {
		connection := must(grpc.NewClient(hint[2], grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy()))
		context.AfterFunc(running, func() { connection.Close() })
		go chaincode{hint[1]}.serve(must(pb.NewChaincodeSupportClient(connection).Register(running)))
	}
	n.dev.await(func() { n.execute("chaincode invoke costs write $PUBLIC") })
	n.dev.awaitQuiet()
}

func (n *devNetwork) stop() {
	if n.dev != nil {
		_ = n.dev.process.Signal(syscall.SIGTERM) // The process may have ended.
		<-n.dev.running.Done()
		n.dev = nil
	}
}

// transactionOf runs a command, and returns the id of the transaction that it has made.
func (n *devNetwork) transactionOf(line string) string {
	n.execute(line + " --json")
	var made struct{ ID string }
	check(json.Unmarshal(n.output(), &made))
	return made.ID
}
