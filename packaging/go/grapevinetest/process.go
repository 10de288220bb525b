package grapevinetest

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// This shell runs the network and then removes its folder, which is $0. Descriptor 3 is a pipe from the test that
// carries nothing: when it closes, as after a timeout or a kill, the network is ended, even during a build.
const supervisor = `exec 4<&0
"$@" <&4 3<&- 4<&- & network=$!
{ read -r _ <&3; kill $network; } >/dev/null 2>&1 & watcher=$!
trap '' HUP INT TERM PIPE
wait $network; status=$?
kill $watcher 2>/dev/null; wait $watcher 2>/dev/null
chmod -R u+w -- "$0"; rm -rf -- "$0"
exit $status`

// The network runs this command when it is ready, and ends in order when the command's input closes.
const readyCommand = "echo; read -r _; exit 0"

// The summary of --check begins with this text. Its last line may be a warning that has not failed the run.
const summaryStart = "Check: "

// A process is `grapevine dev` with its temporary folder.
type process struct {
	program  string
	folder   string
	command  *exec.Cmd
	input    io.Closer
	lifeline *os.File
	logged   chan struct{} // It is closed after the last line.
	reason   string        // It is the summary of a check, or else the last line.
}

// findProgram returns the program that GRAPEVINE_PROGRAM names, else the one in PATH, else the one that made the project.
func findProgram() (string, error) {
	named := os.Getenv("GRAPEVINE_PROGRAM")
	program, err := exec.LookPath(cmp.Or(named, "grapevine"))
	if err != nil && named == "" {
		// `grapevine dev new` notes its own path in the project's copy of this package.
		_, source, _, _ := runtime.Caller(0)
		if noted, unread := os.ReadFile(filepath.Join(filepath.Dir(source), "program-path")); unread == nil {
			return exec.LookPath(string(noted))
		}
	}
	return program, err
}

// startProcess returns when the first transaction will succeed. After an error nothing is left.
func startProcess(args []string, log func(line string)) (*process, error) {
	program, err := findProgram()
	if err != nil {
		return nil, fmt.Errorf("%w: put grapevine into PATH, or name it in GRAPEVINE_PROGRAM", err)
	}
	p := &process{logged: make(chan struct{})}
	if p.program, err = filepath.Abs(program); err != nil {
		return nil, err
	}
	temporary, err := filepath.Abs(os.TempDir())
	if err != nil {
		return nil, err
	}
	if p.folder, err = os.MkdirTemp(temporary, "grapevine-test-"); err != nil {
		return nil, err
	}
	output, lines, err := p.spawn(args)
	if err != nil {
		p.lifeline.Close()
		os.Remove(p.folder)
		return nil, err
	}
	go p.forward(lines, log)
	if first, _ := bufio.NewReader(output).ReadByte(); first != '\n' {
		return nil, cmp.Or(p.stop(), fmt.Errorf("%s has ended without starting a network", program))
	}
	return p, nil
}

func (p *process) spawn(args []string) (output, lines io.Reader, err error) {
	fixed := []string{"-c", supervisor, p.folder, p.program, "dev", "--port=0", "--folder=" + p.folder, "--run=" + readyCommand}
	p.command = exec.Command("/bin/sh", append(fixed, args...)...)
	// The shell has a session of its own, so that it survives a signal to the test's process group.
	p.command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	var watched *os.File
	if watched, p.lifeline, err = os.Pipe(); err != nil {
		return nil, nil, err
	}
	defer watched.Close()
	p.command.ExtraFiles = []*os.File{watched}
	if p.input, err = p.command.StdinPipe(); err != nil {
		return nil, nil, err
	}
	if output, err = p.command.StdoutPipe(); err != nil {
		return nil, nil, err
	}
	if lines, err = p.command.StderrPipe(); err != nil {
		return nil, nil, err
	}
	return output, lines, p.command.Start()
}

func (p *process) forward(lines io.Reader, log func(line string)) {
	defer close(p.logged)
	for reader := bufio.NewReader(lines); ; {
		line, err := reader.ReadString('\n')
		if line = strings.TrimSuffix(line, "\n"); line != "" {
			if strings.HasPrefix(p.reason, summaryStart) {
				p.reason += "\n" + line
			} else {
				p.reason = line
			}
			log(line)
		}
		if err != nil {
			return
		}
	}
}

// stop returns when the process and its folder are gone.
func (p *process) stop() error {
	defer p.lifeline.Close()
	p.input.Close()
	<-p.logged
	if err := p.command.Wait(); err != nil {
		return fmt.Errorf("%w: %s", err, p.reason)
	}
	return nil
}

// run runs the program against this network, and returns its standard output.
func (p *process) run(input io.Reader, args ...string) (string, error) {
	command := exec.Command(p.program, args...)
	// The variables of Fabric's command line would lead the program to another peer.
	command.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "CORE_PEER_") })
	command.Env = append(command.Env, "GRAPEVINE_DEV="+p.folder)
	command.Stdin = input
	var problem strings.Builder
	command.Stderr = &problem
	output, err := command.Output()
	if err != nil {
		err = fmt.Errorf("grapevine %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(problem.String()+string(output)))
	}
	return string(output), err
}
