/** Builds the libraries with each sanitizer, and runs the C tests against a real cluster. */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { constants, machine, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type SocketAgent, type Stage, startStage } from '@holdfast/cli/internal'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'

const folder = join(import.meta.dirname, '..')
const has = (program: string): boolean => spawnSync(program, ['--version']).status === 0
const canBuild = ['make', 'cc', 'setarch'].every(has) && existsSync('/usr/include/libdlm.h')
const { ECANCELED, ENOTCONN, ETIMEDOUT } = constants.errno
const SANITIZERS = { address: 'address,undefined', thread: 'thread' }
type Build = { readonly sanitizer: string; readonly library: string }
const BUILDS: readonly Build[] = Object.keys(SANITIZERS).flatMap((sanitizer) =>
  ['dlm', 'dlm_lt'].map((library) => ({ sanitizer, library })),
)
const VALGRIND = 'valgrind -q --fair-sched=yes --leak-check=full --error-exitcode=9'.split(' ')
const OPTIONS = { TSAN_OPTIONS: 'halt_on_error=1 die_after_fork=0 atexit_sleep_ms=0' }

/** Rejects with the program's output when it fails. */
function run(program: string, words: readonly string[], env = process.env): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, words, { cwd: folder, env }, (error, output) =>
      error ? reject(new Error(`${error.message}\n${output}`)) : resolve(output),
    )
  })
}

describe('the C sources', () => {
  const files = globSync('{src,test/c}/*.[ch]', { cwd: folder })

  test('are formatted', async ({ skip }) => {
    skip(!has('clang-format'), 'clang-format is not on the PATH')
    expect(await run('clang-format', ['--dry-run', '--Werror', ...files])).toBe('')
  })

  test('pass cppcheck', { tags: 'slow' }, async ({ skip }) => {
    skip(!has('cppcheck'), 'cppcheck is not on the PATH')
    const checks = [
      '--enable=warning,style,performance,portability',
      '--error-exitcode=1',
      '--quiet',
    ]
    const facts = ['--library=posix,gnu,bsd', '-DTHREADED=1']
    expect(await run('cppcheck', [...checks, ...facts, 'src'])).toBe('')
  })

  test('have a compiler and a header for their tests', ({ skip }) => {
    skip(!canBuild, 'the C tests need make, cc, setarch and the header of libdlm-dev')
    expect(files).toContain('test/c/support.c')
  })
})

describe.skipIf(!canBuild)('the libraries (needs cc and libdlm-dev)', { tags: 'extended' }, () => {
  let built: string
  let stage: Stage
  let agent: SocketAgent
  let turns = 0

  beforeAll(async () => {
    built = mkdtempSync(join(tmpdir(), 'holdfast-libdlm-'))
    const make = ([name, flags]: [string, string]): Promise<string> =>
      run('make', ['-sC', 'test/c', `BUILD=${join(built, name)}`, `SANITIZE=${flags}`])
    await Promise.all(Object.entries(SANITIZERS).map(make))
    stage = await startStage()
    agent = await stage.startAgent({ first: 'n2' })
  })

  afterAll(async () => {
    await stage?.close()
    rmSync(built, { recursive: true, force: true })
  })

  /** Older sanitizers cannot start in a randomised address space. */
  function commandOf({ sanitizer, library }: Build): string[] {
    const runner = sanitizer === 'valgrind' ? VALGRIND : ['setarch', machine(), '-R']
    return [...runner, join(built, sanitizer, `cases-${library}`)]
  }

  /** Starts a role of `roles.c`. Without a `build`, the four take turns. */
  function start(words: readonly string[], env = agent.env, build = BUILDS[turns++ % 4] as Build) {
    const [program = '', ...rest] = [...commandOf(build), ...words]
    const child = spawn(program, rest, { env: { ...env, ...OPTIONS } })
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    let stderr = ''
    child.stdin.on('error', () => undefined)
    child.stderr.on('data', (chunk) => (stderr += chunk))
    const ended = new Promise<{ how: unknown; stderr: string }>((resolve) =>
      child.once('close', (code, signal) => resolve({ how: signal ?? code, stderr })),
    )
    const next = async (): Promise<string> =>
      (await lines.next()).value ?? `ended: ${JSON.stringify(await ended)}`
    const order = (line: string): Promise<string> => {
      child.stdin.write(`${line}\n`)
      return next()
    }
    return { child, ended, next, order }
  }
  type Program = ReturnType<typeof start>

  /** A holder with its lock, and a rival that waits at the common agent. */
  async function contest(name: string, env = agent.env) {
    const holder = start(['holder', name], env)
    expect(await holder.order('lock')).toBe('0')
    const rival = start(['rival', name, `${holder.child.pid}`])
    await stage.locks(name, 2)
    return { holder, rival }
  }

  async function revoke(name: string, { child }: Program): Promise<void> {
    const locks = await stage.locks(name)
    const [{ node, session, lock }] = locks.filter(({ program }) => program?.pid === child.pid)
    await stage.cluster.revoke(`${node}/${session}#${lock}`)
  }

  async function expectDeath(holder: Program, rival: Program, words: RegExp): Promise<void> {
    expect(await rival.next()).toBe('the holder is dead')
    expect(await holder.ended).toEqual({ how: 'SIGKILL', stderr: expect.stringMatching(words) })
  }

  async function expectGoodEnd(program: Program): Promise<void> {
    program.child.stdin.end()
    expect(await program.ended).toEqual({ how: 0, stderr: '' })
  }

  async function passEachCase(build: Build): Promise<void> {
    const [program = '', ...words] = commandOf(build)
    const output = await run(program, words, { ...agent.env, ...OPTIONS })
    expect(output.split('\n').length).toBeGreaterThan(25)
  }

  test.for(BUILDS.slice(0, 1))(
    'pass each case ($library, $sanitizer)',
    { tags: 'slow' },
    passEachCase,
  )
  test.for(BUILDS.slice(1))('pass each case ($library, $sanitizer)', passEachCase)

  describe.skipIf(!has('valgrind'))('under valgrind (skipped where it is not installed)', () => {
    beforeAll(async () => {
      await run('make', ['-sC', 'test/c', `BUILD=${join(built, 'valgrind')}`])
    })

    test.for(['dlm', 'dlm_lt'])('start an agent, and leak nothing (%s)', async (library) => {
      const build = { sanitizer: 'valgrind', library }
      await expectGoodEnd(start(['undisturbed', 'valgrind'], stage.env, build))
    })

    test('pass each case', async () => {
      // The cases leave their lockspaces open, and valgrind takes a live thread for a possible leak.
      const VALGRIND_OPTS = '--show-leak-kinds=definite --errors-for-leak-kinds=definite'
      const build = { sanitizer: 'valgrind', library: 'dlm' }
      await expectGoodEnd(start([], { ...agent.env, VALGRIND_OPTS }, build))
    })
  })

  test('hold back the calls that the agent has no room for', async () => {
    await expectGoodEnd(start(['more_calls_than_the_agent_takes'], agent.env, BUILDS[1]))
  })

  describe.concurrent('end a holder before the next grant', () => {
    const LINE = /^holdfast libdlm: ending process \d+, which loses a lock in "roles": .+\n$/

    test('when it is stopped', async () => {
      const { holder, rival } = await contest('stopped')
      holder.child.kill('SIGSTOP')
      await expectDeath(holder, rival, /^$/)
    })

    test('when its agent is killed', async () => {
      const own = await stage.startAgent()
      const { holder, rival } = await contest('agent-killed', own.env)
      await own.kill()
      await expectDeath(holder, rival, LINE)
    })

    test('when its agent is stopped', async () => {
      const own = await stage.startAgent()
      const { holder, rival } = await contest('agent-stopped', own.env)
      own.stop()
      // On a busy machine the timer comes before the thread that writes the line.
      expect(await holder.ended).toMatchObject({ how: 'SIGKILL' })
      await own.kill()
      expect(await rival.next()).toBe('the holder is dead')
    })

    test('when an operator takes its lock', async () => {
      const { holder, rival } = await contest('revoked')
      await revoke('revoked', holder)
      await expectDeath(holder, rival, LINE)
    })

    test('when an operator takes its lock while it is stopped', async () => {
      const { holder, rival } = await contest('revoked-stopped')
      holder.child.kill('SIGSTOP')
      await revoke('revoked-stopped', holder)
      await expectDeath(holder, rival, /^$/)
    })

    test('when its standard error is full', async () => {
      const { holder, rival } = await contest('full')
      expect(await holder.order('fill')).toBe('0')
      await revoke('full', holder)
      await expectDeath(holder, rival, /^$/)
    })

    test('when it loses a lock in NL', async () => {
      const holder = start(['holder', 'null'])
      expect(await holder.order('null')).toBe('0')
      await revoke('null', holder)
      expect(await holder.ended).toEqual({ how: 'SIGKILL', stderr: expect.stringMatching(LINE) })
    })
  })

  test.for([
    ['PR', /^trusts PR$/],
    ['CW', /SIGKILL.*left it in another mode/],
  ] as const)('look at the mode %s of a conversion that has failed', async ([mode, words]) => {
    const answers = {
      hello: { kind: 'hello', version: 1, revision: 4 },
      ping: { kind: 'pong', trustMs: 600_000 },
      request: { outcome: 'granted', mode: 'PR' },
      convert: { outcome: 'deadlock', mode },
    }
    const path = join(built, `${mode}.sock`)
    const server = createServer((socket) => {
      const lines = createInterface(socket).on('error', () => undefined)
      lines.on('line', (text) => {
        const { kind, call, sent } = JSON.parse(text)
        const answer = { kind: 'completion', call, sent, outcome: 'done', count: 0 }
        socket.write(`${JSON.stringify({ ...answer, ...answers[kind] })}\n`)
      })
    }).listen(path)
    const line = await start(['converter'], { ...agent.env, HOLDFAST_AGENT: path }).next()
    server.close()
    expect(line).toMatch(words)
  })

  describe.concurrent('spare a process', () => {
    test.for(['unlock', 'close', 'exec'])('that has given its lock up by %s', async (order) => {
      const { holder, rival } = await contest(order)
      expect(await holder.order(order)).toBe('0')
      holder.child.kill('SIGSTOP')
      expect(await rival.next()).toBe('the holder lives')
      // A timer that was left armed would fire before that of this later holder.
      const later = await contest(`after-${order}`)
      later.holder.child.kill('SIGSTOP')
      await later.holder.ended
      holder.child.kill('SIGCONT')
      holder.child.stdin.write('\n')
      await expectGoodEnd(holder)
    })

    test('that was stopped during its grant, and ask again', async ({ expect }) => {
      const first = start(['holder', 'late'])
      const late = start(['holder', 'late'])
      expect(await first.order('lock')).toBe('0')
      const granted = late.order('lock')
      await stage.locks('late', 2)
      late.child.kill('SIGSTOP')
      // The thread that reads the grant runs on until another one has handled the signal.
      const threads = globSync(`/proc/${late.child.pid}/task/*/stat`)
      for (const stat of threads)
        await expect.poll(() => readFileSync(stat, 'utf8')).toMatch(') T ')
      expect(await first.order('unlock')).toBe('0')
      expect(await first.order('lock')).toBe('0')
      late.child.kill('SIGCONT')
      const waits = stage.locks('late', 2).then(() => 'waits again')
      expect(await Promise.race([granted, waits])).toBe('waits again')
      await expectGoodEnd(first)
      expect(await granted).toBe('0')
      await expectGoodEnd(late)
    })

    test('that only waits when its agent restarts, and repeat no persistent request', async () => {
      const own = await stage.startAgent()
      const first = start(['holder', 'restart'])
      const [plain, persistent] = [1, 2].map(() => start(['holder', 'restart'], own.env))
      expect(await first.order('lock')).toBe('0')
      const [granted, failed] = [plain.order('lock'), persistent.order('persistent')]
      await stage.locks('restart', 3)
      await own.kill('SIGTERM')
      await own.replace()
      expect(await failed).toBe(`${ENOTCONN}`)
      await expectGoodEnd(first)
      // On a busy machine the new agent may come too late for the old call.
      if ((await granted) !== '0') expect(await plain.order('lock')).toBe('0')
      expect(await plain.order('unlock')).toBe('0')
      expect(await persistent.order('lock')).toBe('0')
    })

    test('whose request an operator takes', async () => {
      const [first, waiter] = [1, 2].map(() => start(['holder', 'taken']))
      expect(await first.order('lock')).toBe('0')
      const status = waiter.order('lock')
      await stage.locks('taken', 2)
      await revoke('taken', waiter)
      expect(await status).toBe(`${ECANCELED}`)
      await Promise.all([first, waiter].map(expectGoodEnd))
    })

    test('and keep its time limit while the agent is stopped', async () => {
      const own = await stage.startAgent()
      const program = start(['holder', 'limit'], own.env)
      expect(await program.order('')).toBe('0')
      own.stop()
      expect(await program.order('timed')).toBe(`${ETIMEDOUT}`)
      own.continue()
      expect(await program.order('lock')).toBe('0')
      await expectGoodEnd(program)
    })
  })

  test.for(BUILDS)(
    'give a forked child no lock of its parent ($library, $sanitizer)',
    async (build) => {
      const forker = start(['forker', 'forked'], agent.env, build)
      expect(await forker.next()).toBe('the child waits')
      expect(await forker.order('end')).toBe('the child holds')
      await expectGoodEnd(forker)
    },
  )

  test.for([BUILDS[0], BUILDS[3]])('start an agent unnoticed ($sanitizer)', async (build) => {
    // The end of standard error shows that the agent has ended, too.
    await expectGoodEnd(start(['undisturbed', 'own-agent'], stage.env, build))
  })

  test.for([
    [{ HOLDFAST_AGENT: '/nowhere/agent' }, 'not connected', /no agent at \/nowhere\/agent/],
    [{ HOLDFAST_AGENT: '', PATH: '/usr/bin' }, 'not connected', /cannot start `holdfast agent`/],
    [{ HOLDFAST_ACCESS_TOKEN: 'a-wrong-token-of-some-length' }, 'not permitted', /token/],
    [{ HOLDFAST_CLIENT_TOKEN: 'a "wrong" token of some length' }, 'not permitted', /token/],
  ] as const)('say why they cannot open a lockspace with %j', async ([more, error, words]) => {
    const program = start(['opener'], { ...agent.env, ...more })
    expect(await program.next()).toContain(error)
    expect(await program.ended).toEqual({ how: 0, stderr: expect.stringMatching(words) })
  })

  test('refuse process 1, which no timer can end', async ({ skip }) => {
    const alone = ['--user', '--map-root-user', '--pid', '--fork', '--mount-proc']
    skip(spawnSync('unshare', [...alone, 'true']).status !== 0, 'this user may make no namespaces')
    const words = [...alone, ...commandOf(BUILDS[1]), 'opener']
    expect(await run('unshare', words, agent.env)).toContain('not permitted')
  })

  test('keep the lock and the process when their node is killed', async () => {
    const own = await stage.startAgent({ first: 'n1' })
    const { holder, rival } = await contest('node-killed', own.env)
    const mine = async () => (await stage.locks('node-killed')).find(({ granted }) => granted)
    await stage.node('n1').kill()
    // The death of this holder shows that the first one has outlived a whole deadline.
    const later = await contest('after-node')
    later.holder.child.kill('SIGSTOP')
    await later.holder.ended
    expect(await mine()).toMatchObject({ program: { pid: holder.child.pid } })
    expect(await holder.order('unlock')).toBe('0')
    expect(await rival.next()).toBe('the holder lives')
    await expectGoodEnd(holder)
  })

  test('pass the trials of certify', async () => {
    const puppet = ['setarch', machine(), '-R', join(built, 'address', 'puppet')]
    const output = await run(stage.holdfast, ['certify', ...puppet], stage.env)
    expect(output).toMatch(/^\d+ passed/m)
  })
})
