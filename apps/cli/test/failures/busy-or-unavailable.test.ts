// @module-tag extended
/** A lock is busy only while the node of its holder lives. Each language must tell which. */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect, type Lockspace } from '@holdfast/client'
import { acquireAll, leaderElection, readWriteLock, semaphore } from '@holdfast/client/recipes'
import { expect, onTestFinished, test } from 'vitest'
import { programOf, sourceOf } from '../stores/programs.ts'
import { newFolder } from '../stores/servers.ts'
import { launchPlayCluster, type PlayCluster } from '../support/play-cluster.ts'
import { command, type Running, SOURCE } from '../support/running.ts'

const timeoutMs = 300
const pathOf = (path: string): string => fileURLToPath(sourceOf(path))
const lacks = (program: string): boolean => spawnSync(program, ['-h']).error !== undefined

/** At each line, these programs print how a wait, a try and a wait for a slot have ended. */
const PYTHON = `
import sys
from holdfast import Lock, LockBusy, LockUnavailable, lock, semaphore
def word(block):
    try:
        with block: return "granted"
    except LockBusy as error:
        assert isinstance(error, LockUnavailable) == ("unavailable" in str(error))
        return error.reason
def tried():
    try: return "granted" if Lock("held").acquire(blocking=False) else "busy"
    except LockUnavailable: return "unavailable"
for line in sys.stdin:
    print(word(lock("held", timeout=0.3)), tried(), word(semaphore("pool", 2, timeout=0.3)), line, end="")`
const COPIED = `
import sys
from holdfast import LockBusy, lock
def word(timeout):
    try:
        with lock("held", timeout=timeout): return "granted"
    except LockBusy as error: return error.reason
for line in sys.stdin: print(word(0.3), word(0), word(0.001), line, end="")`
const JAVA = `
import java.time.Duration;
import java.util.concurrent.TimeoutException;
class Main {
  public static void main(String[] all) throws Exception {
    var client = Holdfast.connect("java");
    for (var lines = new java.util.Scanner(System.in); lines.hasNextLine(); ) {
      String round = lines.nextLine();
      for (int ms : new int[] {300, 0, 50}) {
        try { client.lock("held", Holdfast.Mode.EX, Duration.ofMillis(ms)); }
        catch (TimeoutException e) { System.out.print(e instanceof Holdfast.Busy ? "busy " : "unavailable "); }
      }
      System.out.println(round);
    }
  }
}`
const GO = `package main

import ("bufio"; "context"; "errors"; "fmt"; "os"; "time"; "holdfast")

func word(call func(context.Context) (*holdfast.Lock, error)) string {
	ctx, cancel := context.WithTimeout(context.Background(), 300*time.Millisecond)
	defer cancel()
	_, err := call(ctx)
	if isBusy := errors.Is(err, holdfast.ErrBusy); isBusy == errors.Is(err, holdfast.ErrUnavailable) {
		return fmt.Sprint(err)
	} else if isBusy {
		return "busy"
	}
	return "unavailable"
}

func main() {
	c, err := holdfast.Connect(context.Background(), nil)
	if err != nil { panic(err) }
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(
			word(func(ctx context.Context) (*holdfast.Lock, error) { return c.Lock(ctx, "held", nil) }),
			word(func(ctx context.Context) (*holdfast.Lock, error) { return c.TryLock(ctx, "held", nil) }),
			word(func(ctx context.Context) (*holdfast.Lock, error) { return c.Semaphore("pool", 2, nil).Acquire(ctx, 1) }),
			lines.Text())
	}
}`

function startOthers(cluster: PlayCluster): readonly Running[] {
  const cwd = newFolder()
  const script = `#!/bin/sh\nexec ${process.execPath} ${SOURCE} ${command} "$@"\n`
  writeFileSync(join(cwd, 'holdfast'), script)
  chmodSync(join(cwd, 'holdfast'), 0o755)
  const env = [`PATH=${cwd}:${process.env['PATH']}`, `HOLDFAST_ADDRESS=${cluster.addressOf('n1')}`]
  const programs: string[][] = []
  const python = [`PYTHONPATH=${pathOf('packages/client-python/src')}`, 'python3', '-Buc', PYTHON]
  const copied = [`PYTHONPATH=${pathOf('apps/cli/examples')}`, 'python3', '-Buc', COPIED]
  if (!lacks('python3')) programs.push(python, copied)
  if (!lacks('javac')) {
    writeFileSync(join(cwd, 'Main.java'), JAVA)
    execFileSync(
      'javac',
      ['-sourcepath', pathOf('apps/docs/examples/java'), '-d', '.', 'Main.java'],
      { cwd },
    )
    programs.push(['java', '-cp', cwd, 'Main'])
  }
  if (!lacks('go')) {
    writeFileSync(join(cwd, 'main.go'), GO)
    const build = `go mod init t; go mod edit -require=holdfast@v0.0.0 -replace=holdfast="$0"; go build`
    const offline = { ...process.env, GOPROXY: 'off', GOFLAGS: '-buildvcs=false -mod=mod' }
    execFileSync('sh', ['-ec', build, pathOf('packages/client-go')], { cwd, env: offline })
    programs.push([join(cwd, 't')])
  }
  return programs.map((words) => cluster.spawn('env', [...env, ...words]))
}

async function askOther(program: Running, round: string): Promise<readonly string[]> {
  program.child.stdin?.write(`${round}\n`)
  await program.said(round)
  return program.stdout().trim().split('\n').at(-1)?.split(' ').slice(0, -1) ?? []
}

async function callsOf(space: Lockspace): Promise<() => Promise<unknown>[]> {
  const [one, two] = [
    await space.acquire('held', { mode: 'NL' }),
    await space.acquire('held', { mode: 'NL' }),
  ]
  const pool = semaphore(space, 'pool', { slots: 2 })
  return () => [
    space.acquire('held', { timeoutMs }),
    space.acquire('held', { timeoutMs: 1 }),
    space.acquire('held', { timeoutMs: 0 }),
    space.tryAcquire('held', { timeoutMs }),
    one.convert('EX', { timeoutMs }),
    two.convert('EX', { timeoutMs, noQueue: true }),
    pool.acquire({ timeoutMs }),
    pool.acquire({ timeoutMs: 0 }),
    pool.tryAcquire({ timeoutMs }),
    acquireAll(space, ['free', 'held'], { timeoutMs }),
    readWriteLock(space, 'held').write(expect.unreachable, { timeoutMs }),
    leaderElection(space, 'held').lead('me', expect.unreachable, { timeoutMs }),
  ]
}

function wordOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    (lock) => (lock === undefined ? 'busy' : 'granted'),
    ({ code, reason, message }) => {
      const word = code === 'lock-denied' ? 'busy' : reason
      return message.includes(word) ? word : message
    },
  )
}

/** The master of the names is n1, and their holder is at n3. Returns the calls of a program at n1. */
async function holdAtLastNode(cluster: PlayCluster) {
  const asker = await cluster.connect(0, { direct: false })
  onTestFinished(() => asker.close())
  const space = asker.lockspace('default')
  const calls = await callsOf(space)
  const holder = await connect(cluster.addressOf('n3'), { ...cluster.login, reconnect: false })
  onTestFinished(() => holder.close())
  await holder.lockspace('default').acquire('held')
  await semaphore(holder.lockspace('default'), 'pool', { slots: 2 }).acquire({ weight: 2 })
  return { space, calls }
}

/** The slow timing keeps a dead node in the view, so that the master still counts its locks. */
async function startCluster(): Promise<PlayCluster> {
  const cluster = await launchPlayCluster({ nodes: 3, timing: 'wan' })
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  return cluster
}

// This session has never timed its link, so it cannot take a starved machine for a slow link.
test('the lock of a frozen node is unavailable', { tags: 'slow' }, async () => {
  const cluster = await startCluster()
  const { calls } = await holdAtLastNode(cluster)
  cluster.nodes.get('n3')?.kill('SIGSTOP')
  const words = await Promise.all(calls().map(wordOf))
  await cluster.endNode('n3', 'SIGKILL')
  expect(words).toEqual(Array(12).fill('unavailable'))
})

// This needs an idle machine: behind a link that has been slow, a call rightly takes the master's word and says `busy`.
test('in Node.js, the command, and Python, Go and Java if they are installed', async () => {
  const cluster = await startCluster()
  const others = startOthers(cluster)
  const { space, calls } = await holdAtLastNode(cluster)
  const run = async (flag: string): Promise<string | undefined> => {
    const more = { HOLDFAST_ADDRESS: cluster.addressOf('n1') }
    const { code } = await cluster.holdfast(['run', flag, '-E', '9', 'held', 'true'], more).ended
    return { 9: 'busy', 69: 'unavailable' }[code ?? 0]
  }
  const askAll = async (round: string): Promise<readonly unknown[]> => {
    const own = await Promise.all(calls().map(wordOf))
    const rest = await Promise.all([...others.map((one) => askOther(one, round)), run('-w200ms')])
    return [...own, ...rest.flat()]
  }
  const count = 13 + 3 * others.length
  // The first round starts the agents, which may take longer than a timeout.
  await askAll('warm')
  expect(await askAll('alive')).toEqual(Array(count).fill('busy'))
  cluster.nodes.get('n3')?.kill('SIGSTOP')
  const words = await askAll('dead').finally(() => cluster.endNode('n3', 'SIGKILL'))
  expect(words).toEqual(Array(count).fill('unavailable'))
  expect((await space.tryAcquire('held'))?.held).toBe(true)
})

test('`canGrant` is false before a dead node is evicted', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3, timing: 'wan' })
  await using asker = await cluster.connect(0, { direct: false })
  await expect.poll(() => asker.canGrant, { timeout: 20_000 }).toBe(true)
  await cluster.endNode('n3', 'SIGKILL')
  await expect.poll(() => asker.canGrant, { timeout: 20_000 }).toBe(false)
  expect((await asker.status()).members.map(({ node }) => node)).toContain('n3')
  await expect.poll(() => asker.canGrant, { timeout: 40_000 }).toBe(true)
})

const REPLICA = `
  import { embed } from 'holdfast/node'
  import { sqlite } from 'holdfast/store-sqlite'
  const slow = { outageMs: 60_000, aloneMs: 60_000, quickStart: true, thread: process.env.THREAD === 'true' }
  const cluster = await embed({ store: sqlite('holdfast.db'), listen: { port: 0 }, ...slow })
  const space = cluster.lockspace('s')
  if (process.env.HOLDS) await space.acquire(process.env.HOLDS)
  else await cluster.ready()
  console.log('ready')
  process.stdin.on('data', async () => {
    const { members, active } = await cluster.status()
    const tries = ['a', 'b'].map((name) => space.tryAcquire(name, { timeoutMs: 100 }))
    const words = await Promise.all(tries.map((one) => one.then(String, ({ reason }) => reason)))
    console.log(JSON.stringify({ members: members.length, active, canGrant: cluster.canGrant, words }))
  })`

test.for([true, false])(
  '`canGrant` is false while a minority waits, thread: %s',
  async (thread) => {
    const { start } = programOf(REPLICA)
    const replicas: Running[] = []
    for (const HOLDS of ['', 'a', 'b']) {
      const replica = start({ HOLDS, THREAD: String(thread) })
      onTestFinished(() => void replica.child.kill('SIGKILL'))
      replicas.push(replica)
      await replica.said('ready')
    }
    const [survivor, ...others] = replicas as [Running, Running, Running]
    const seen = () =>
      survivor
        .stdout()
        .trim()
        .split('\n')
        .slice(1)
        .map((line) => JSON.parse(line))
    const look = () => survivor.child.stdin?.write('\n') && seen().at(-1)
    const patience = { interval: 500, timeout: 20_000 }
    const healthy = { members: 3, canGrant: true, words: ['undefined', 'undefined'] }
    await expect.poll(look, patience).toMatchObject(healthy)
    for (const { child } of others) child.kill('SIGSTOP')
    await expect.poll(look, patience).toMatchObject({ members: 1, active: false })
    const from = seen().length
    await expect.poll(() => look() && seen().length, patience).toBeGreaterThan(from + 4)
    for (const one of seen().slice(from))
      expect(one).toMatchObject({ canGrant: false, words: ['unavailable', 'unavailable'] })
  },
)
