package holdfast

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"time"
)

// A child that lives so long after the end of its input is killed.
const childPatience = 5 * time.Second

// openLink reaches an agent. Go sets close-on-exec on sockets and pipes.
func openLink() (link io.ReadWriteCloser, err error) {
	if path := os.Getenv("HOLDFAST_AGENT"); path != "" {
		if link, err = net.Dial("unix", path); err != nil {
			return nil, fmt.Errorf("%w: %v; start one there, or unset HOLDFAST_AGENT", ErrNoAgent, err)
		}
	} else if link, err = startChild(); err != nil {
		return nil, fmt.Errorf("%w: %v; install holdfast, or set HOLDFAST_AGENT", ErrNoAgent, err)
	}
	return link, nil
}

type child struct {
	io.Reader
	io.WriteCloser
	command *exec.Cmd
}

func startChild() (*child, error) {
	command := exec.Command("holdfast", "agent")
	command.Stderr = os.Stderr
	command.SysProcAttr = ownSession()
	input, err := command.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := command.StdoutPipe()
	if err != nil {
		input.Close()
		return nil, err
	}
	return &child{output, input, command}, command.Start()
}

// Close ends the child, and reaps it.
func (c *child) Close() error {
	killer := time.AfterFunc(childPatience, func() { c.command.Process.Kill() })
	defer killer.Stop()
	c.WriteCloser.Close()
	return c.command.Wait()
}
