package holdfasttest

import (
	"bufio"
	"bytes"
	"io"
	"net"
)

// relay connects programs to the agent, and counts the losses that they acknowledge.
// MakeLost cannot wait until a lock is free, because it may run in that lock's work.
func (c *Cluster) relay(listener net.Listener) {
	for {
		program, err := listener.Accept()
		if err != nil {
			return
		}
		go c.forward(program)
	}
}

func (c *Cluster) forward(program net.Conn) {
	agent, err := net.Dial("unix", c.path("behind"))
	if err != nil {
		program.Close()
		return
	}
	defer agent.Close()
	go func() {
		defer program.Close()
		io.Copy(program, agent)
	}()
	for lines := bufio.NewScanner(program); lines.Scan(); {
		agent.Write([]byte(lines.Text() + "\n"))
		if bytes.Contains(lines.Bytes(), []byte(`"heard"`)) {
			c.heard.Add(1)
		}
	}
}
