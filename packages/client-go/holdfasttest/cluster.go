// Package holdfasttest gives a test a private Holdfast cluster, in which it can
// make locks busy or lost. It runs a real node and agent, and so needs the
// commands holdfast and sh on the PATH.
package holdfasttest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast.example/holdfast"
)

const patience = time.Minute

// The shell ends its command at the end of its input, so also when the test crashes.
const supervisor = `"$@" & read -r line; kill -KILL $!; wait`

// A Cluster is one node with an agent. Parallel subtests may share it.
type Cluster struct {
	folder, token string
	rival         *holdfast.Client
	revoking      sync.Mutex
	heard         atomic.Int64
}

// New starts a cluster that ends with the test. It ignores all HOLDFAST variables.
func New(t testing.TB) *Cluster {
	t.Helper()
	_, err := exec.LookPath("holdfast")
	must(t, err)
	secret := make([]byte, 16)
	_, err = rand.Read(secret)
	must(t, err)
	folder, err := os.MkdirTemp("", "holdfast") // The path of t.TempDir can be too long for a socket.
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(folder) })
	c := &Cluster{folder: folder, token: hex.EncodeToString(secret)}
	c.start(t, "node", "--name=test", "--quick-start", "--port=0", "--http-port=0",
		"--data-dir="+c.path("data"), "--socket-path="+c.path("node"))
	c.start(t, "agent", c.addressFlag(), "--socket="+c.path("behind"))
	listener, err := net.Listen("unix", c.path("agent"))
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	go c.relay(listener)
	if err := c.connectRival(); err != nil {
		log, _ := os.ReadFile(c.path("log"))
		t.Fatalf("holdfasttest: the cluster did not start: %v\n%s", err, log)
	}
	t.Cleanup(func() { c.rival.Close() })
	c.MakeBusy(t, "ready", &holdfast.Options{Space: "holdfasttest"})()
	return c
}

// Config returns the settings with which [holdfast.Connect] reaches the cluster.
func (c *Cluster) Config() *holdfast.Config {
	return &holdfast.Config{Agent: c.path("agent"), Token: c.token}
}

// Client returns a new client that is closed with the test.
func (c *Cluster) Client(t testing.TB) *holdfast.Client {
	t.Helper()
	client, err := holdfast.Connect(context.Background(), c.Config())
	must(t, err)
	t.Cleanup(func() { client.Close() })
	return client
}

// Setenv makes the cluster the default for code that connects by itself.
// Like t.Setenv, it cannot be used in a parallel test.
func (c *Cluster) Setenv(t testing.TB) {
	t.Setenv("HOLDFAST_AGENT", c.path("agent"))
	t.Setenv("HOLDFAST_ACCESS_TOKEN", c.token)
	t.Setenv("HOLDFAST_ACCESS_TOKEN_FILE", "")
}

// MakeBusy lets another program hold a free name, until release is called or
// the test ends. The options may be nil.
func (c *Cluster) MakeBusy(t testing.TB, name string, options *holdfast.Options) (release func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	lock, err := c.rival.TryLock(ctx, name, options)
	must(t, err)
	release = func() { lock.Unlock(context.Background()) }
	t.Cleanup(release)
	return release
}

// MakeLost revokes a name, and returns when the contexts of its holders have
// ended. It fails the test if there is no holder. The scope may be nil.
func (c *Cluster) MakeLost(t testing.TB, name string, scope *holdfast.Scope) {
	t.Helper()
	c.revoking.Lock()
	defer c.revoking.Unlock()
	holders, err := c.rival.Holders(context.Background(), name, scope)
	must(t, err)
	if len(holders) == 0 {
		t.Fatalf("holdfasttest: nobody holds %q", name)
	}
	space := "default"
	if scope != nil && scope.Space != "" {
		space = scope.Space
	}
	release := c.command("holdfast", "release", c.addressFlag(), "--force", "--yes",
		"--space=hex:"+hex.EncodeToString([]byte(space)), "hex:"+hex.EncodeToString([]byte(name)))
	var output strings.Builder
	release.Stdout, release.Stderr = &output, &output
	allHeard := c.heard.Load() + int64(len(holders))
	must(t, release.Start())
	defer release.Process.Kill()
	ended := make(chan error, 1)
	go func() { ended <- release.Wait() }()
	for c.heard.Load() < allHeard {
		select {
		case err := <-ended:
			if err != nil {
				t.Fatalf("holdfasttest: holdfast release: %v\n%s", err, &output)
			}
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (c *Cluster) path(name string) string { return filepath.Join(c.folder, name) }

func (c *Cluster) addressFlag() string { return "--address=unix:" + c.path("node") }

func (c *Cluster) command(program string, args ...string) *exec.Cmd {
	command := exec.Command(program, args...)
	command.Env = []string{"HOLDFAST_CLIENT_TOKEN=" + c.token}
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "HOLDFAST_") {
			command.Env = append(command.Env, variable)
		}
	}
	return command
}

func (c *Cluster) start(t testing.TB, args ...string) {
	t.Helper()
	log, err := os.OpenFile(c.path("log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	must(t, err)
	defer log.Close()
	command := c.command("sh", append([]string{"-c", supervisor, "sh", "holdfast"}, args...)...)
	command.Stdout, command.Stderr = log, log
	input, err := command.StdinPipe()
	must(t, err)
	must(t, command.Start())
	t.Cleanup(func() {
		input.Close()
		command.Wait()
	})
}

func (c *Cluster) connectRival() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	config := c.Config()
	config.Name, config.MayBlock = "holdfasttest", time.Hour // for a debugger
	for {
		if c.rival, err = holdfast.Connect(ctx, config); !errors.Is(err, holdfast.ErrUnreachable) {
			return err
		}
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("holdfasttest: %v", err)
	}
}
