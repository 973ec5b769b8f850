package holdfast

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// This covers a timer's goroutine that has to wait in its CPU's queue of 256.
const defaultGrace = 10 * time.Second

// Config describes a program to the cluster. Each field may be left out.
type Config struct {
	// Name is what operators see. The default is the name of the executable.
	Name string
	// Token gives the program the rights of a user, in place of the agent's.
	// The default is the first that is set of HOLDFAST_ACCESS_TOKEN_FILE,
	// HOLDFAST_ACCESS_TOKEN, HOLDFAST_CLIENT_TOKEN_FILE and HOLDFAST_CLIENT_TOKEN.
	// Those go to no other socket than that of HOLDFAST_AGENT.
	Token string
	// MayBlock is how long beyond 3 s the agent keeps the locks of a stopped
	// process. The default is 10 s, and a negative value means no longer.
	// If you set it, an expired lease is not lost but in doubt for that long:
	// see [Lock.Confirm].
	MayBlock time.Duration
	// Agent is the path of an agent's socket. The default is HOLDFAST_AGENT.
	Agent string
	// Address names nodes, such as "n1:7400,n2:7400". The client starts its own
	// agent for them, whatever HOLDFAST_AGENT says. It excludes Agent.
	Address string
	// Lockspaces has the default options of lockspaces, by name, such as "default".
	Lockspaces map[string]Defaults
}

// socket is empty when the client starts its own agent.
func (c Config) socket() string {
	if c.Agent != "" || c.Address != "" {
		return c.Agent
	}
	return os.Getenv("HOLDFAST_AGENT")
}

func (c Config) grace() time.Duration {
	switch {
	case c.MayBlock < 0:
		return 0
	case c.MayBlock == 0:
		return defaultGrace
	}
	return c.MayBlock
}

// resolve runs for each connection, so that a token's file may change.
func (c Config) resolve() (_ Config, err error) {
	if c.Agent != "" && c.Address != "" {
		return c, fmt.Errorf("%w: set either Config.Agent or Config.Address", ErrRefused)
	}
	if c.Name == "" && len(os.Args) > 0 {
		c.Name = filepath.Base(os.Args[0])
	}
	// A child agent inherits the variables. An agent that only the program names may be another cluster's.
	isOfEnvironment := c.socket() != "" && c.socket() == os.Getenv("HOLDFAST_AGENT")
	for _, variable := range []string{"HOLDFAST_ACCESS_TOKEN", "HOLDFAST_CLIENT_TOKEN"} {
		if c.Token == "" && err == nil && isOfEnvironment {
			c.Token, err = tokenIn(variable)
		}
	}
	return c, err
}

func tokenIn(variable string) (string, error) {
	path := os.Getenv(variable + "_FILE")
	if path == "" {
		return strings.TrimSpace(os.Getenv(variable)), nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("%w: %s_FILE: %v", ErrRefused, variable, err)
	}
	token := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	if token == "" {
		return "", fmt.Errorf("%w: %s_FILE: %s is empty", ErrRefused, variable, path)
	}
	return token, nil
}

func (c Config) hello() *message {
	mayBlockMs := c.grace().Milliseconds()
	return &message{
		Kind: "hello", Version: 1, Name: c.Name, PID: os.Getpid(),
		Token: c.Token, MayBlockMs: &mayBlockMs,
	}
}
