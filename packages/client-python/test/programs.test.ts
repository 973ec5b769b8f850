// @module-tag extended
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type SocketAgent, type Stage, startStage } from '@holdfast/cli/internal'
import { leaderElection, runOnce, semaphore } from '@holdfast/client/recipes'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { folder, lacks, run, startPython, variables } from './python.ts'

/** Writes the wall-clock time before its last good check, when a check fails. */
const holder = (name: string) => `
with lock("${name}") as held:
    print(held.token)
    trusted = 0
    try:
        while True:
            asked = time.time()
            held.check()
            trusted = asked
            time.sleep(0.002)
    except LockLost:
        print(trusted * 1000)
    held.lost.clear()
`

describe.skipIf(lacks('python3'))('with a cluster (needs python3)', () => {
  let stage: Stage
  let agent: SocketAgent
  beforeAll(async () => {
    stage = await startStage()
    agent = await stage.startAgent()
  })
  afterAll(() => stage?.close())

  const pytest = (words: string[], more = {}, program = 'pytest') =>
    run([program, '-q', '-p', 'no:cacheprovider', ...words], {
      ...agent.env,
      ...variables,
      ...more,
    })

  describe.skipIf(lacks('pytest'))('pytest (needs pytest)', () => {
    test.concurrent.each([
      'test/test_processes.py',
      'test/test_stops.py',
      'test/test_watch.py -k running_program',
      'test/test_calls.py test/test_tasks.py test/test_unchanged.py test/test_waits.py',
      'test/test_rules.py test/test_decorator.py test/test_deadlocks.py test/test_reusable.py',
      'test/test_interrupts.py test/test_order.py',
      '-p holdfast.pytest_plugin test/test_recipes.py test/test_services.py',
    ])('passes %s', { tags: 'slow' }, async (files) => {
      expect(await pytest(files.split(' '))).toMatch(/\d+ passed(, \d+ deselected)? in/)
    })

    // Only 3.14 runs signal handlers right after `__enter__`, and 3.11 never pauses for a fork.
    test.skipIf(lacks('pytest-3.14'))('is interrupted in 3.14 (needs pytest-3.14)', async () => {
      const files = ['interrupts', 'processes', 'reusable'].map((name) => `test/test_${name}.py`)
      expect(await pytest(files, {}, 'pytest-3.14')).toMatch(/\d+ passed in/)
    })

    test.skipIf(lacks('pytest-3.15'))('finds deadlocks in 3.15 (needs pytest-3.15)', async () => {
      const files = ['deadlocks', 'decorator', 'tasks'].map((name) => `test/test_${name}.py`)
      expect(await pytest(files, {}, 'pytest-3.15')).toMatch(/\d+ passed in/)
    })

    test('passes the unchanged programs with the copied file, too', async () => {
      const copy = 'pythonpath=node_modules/@holdfast/cli/examples'
      const wanted = { WANTED_MODULE: 'examples/holdfast.py' }
      expect(await pytest(['-o', copy, 'test/test_unchanged.py'], wanted)).toMatch(/\d+ passed in/)
    })
  })

  test.skipIf(lacks('pytest')).for(['busy', 'frameworks', 'watch'])(
    'passes test_%s.py (needs pytest)',
    async (file, { skip }) => {
      const output = await pytest(['-rs', `test/test_${file}.py`])
      skip(output.includes('SKIPPED'), output.match(/needs \w+/g)?.join(', '))
      expect(output).toMatch(/\d+ passed/)
    },
  )

  test('each example of the README prints what its comment says', { tags: 'slow' }, async () => {
    const page = await readFile(join(folder, 'README.md'), 'utf8')
    const examples = [...page.matchAll(/```python\n(.*?)```/gs)].map(([, text]) => text)
    expect(examples).toHaveLength(6)
    for (const text of examples) {
      const said = /print\(.*\) {2}# (.*?)(: .*)?$/m.exec(text)?.[1]
      expect(await run(['python3', '-c', text], { ...agent.env, ...variables })).toBe(`${said}\n`)
    }
  })

  test('shares a semaphore with Node.js', { tags: 'slow' }, async (context) => {
    const pool = semaphore(stage.cluster.lockspace('default'), 'pool', { slots: 2 })
    const text = `
with semaphore("pool", 2):
    try:
        with semaphore("pool", 2, timeout=0): print("granted")
    except LockBusy: print("full")
    input()`
    await pool.request(async () => {
      expect(await startPython(text, agent.env, context).next()).toBe('full')
      const third = pool.request({ timeoutMs: 50 }, () => undefined)
      await expect(third).rejects.toMatchObject({ name: 'LockTimeoutError' })
    })
  })

  test('shares an election with Node.js', { tags: 'slow' }, async (context) => {
    const election = leaderElection(stage.cluster.lockspace('default'), 'boss')
    const text = `
print(leader("boss").about)
with lead("boss", about="Python") as term:
    print(term.token)
    input()`
    const program = await election.lead('Node.js', async () => {
      const started = startPython(text, agent.env, context)
      expect(await started.next()).toBe('Node.js')
      return started
    })
    const token = BigInt(await program.next())
    expect(await election.leader()).toEqual({ about: 'Python', token })
  })

  test('shares jobs with Node.js', { tags: 'slow' }, async (context) => {
    const options = { atLeastMs: 600_000 }
    const job = (name: string) => runOnce(stage.cluster.lockspace('jobs'), name, options, () => 0)
    expect(await job('a')).toBe(true)
    const text = `print([run_once(job, id, space="jobs", at_least=600) for job in "ab"])`
    expect(await startPython(text, agent.env, context).next()).toBe('[False, True]')
    expect(await job('b')).toBe(false)
  })

  test.concurrent('a holder whose agent is stopped trusts its lock only before the next grant', async (context) => {
    const { env, pids } = stage.childAgents()
    const program = startPython(holder('agent-stopped'), env, context)
    await program.next()
    process.kill(pids()[0], 'SIGSTOP')
    await using _rival = await stage.cluster.lockspace('default').acquire('agent-stopped')
    const grantedAt = Date.now()
    expect(Number(await program.next())).toBeLessThan(grantedAt)
  })

  test.concurrent('a stopped program loses its lock, and no later check passes', {
    tags: 'slow',
  }, async (context) => {
    const text = `configure(may_block=0.5)${holder('program-stopped')}`
    const program = startPython(text, agent.env, context)
    await program.next()
    program.child.kill('SIGSTOP')
    await using _rival = await stage.cluster.lockspace('default').acquire('program-stopped')
    const grantedAt = Date.now()
    program.child.kill('SIGCONT')
    expect(Number(await program.next())).toBeLessThan(grantedAt)
  })

  // The first is Patroni's report 879.
  test.for(['restart', 'kill'])(
    'holder and waiter get over the %s of their node',
    async (fault, context) => {
      await stage.whole()
      const text = `with lock("${fault}") as held:\n  print(held.token)\n  input()\nprint("kept")`
      const first = startPython(text, stage.env, context)
      const token = BigInt(await first.next())
      const second = startPython(text, stage.env, context)
      const locks = await stage.locks(fault, 2)
      await stage.node(locks[0].node)[fault]()
      first.goOn()
      expect(await first.next()).toBe('kept')
      expect(BigInt(await second.next())).toBeGreaterThan(token)
    },
  )

  // Kazoo's report 83. The majority comes back only after the answers.
  test('time limits end while the cluster has no majority', async (context) => {
    await stage.whole()
    const text = `
def attempt(timeout):
    try:
        with lock("free", timeout=timeout): return "granted"
    except LockError as error: return type(error).__name__
print(attempt(None))
input()
print(attempt(1), attempt(0))
input()
print(attempt(None))`
    const { env } = await stage.startAgent()
    const program = startPython(text, env, context)
    expect(await program.next()).toBe('granted')
    await Promise.all(['n2', 'n3'].map((name) => stage.node(name).kill()))
    await expect
      .poll(async () =>
        run(['holdfast', 'status'], env).then(
          () => 'grants',
          () => 'down',
        ),
      )
      .toBe('down')
    program.goOn()
    const late = startPython(text.replace('print(attempt(None))\ninput()', ''), env, context)
    expect([await program.next(), await late.next()]).toEqual(
      Array(2).fill('LockUnavailable LockUnavailable'),
    )
    await stage.whole()
    program.goOn()
    expect(await program.next()).toBe('granted')
  })
})
