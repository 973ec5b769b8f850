// @module-tag extended
/** Debian's own programs run on our libraries, unmodified, with no kernel module and no corosync. */
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { type Stage, startStage } from '@holdfast/cli/internal'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { BUSY, canPretendHosts, Lvmlockd, VOLUME } from './debian/lvmlockd.ts'
import { startO2dlmShell } from './debian/o2dlm-shell.ts'
import { build, debian, findObstacle, loadedBy, run, withLibraries } from './debian/programs.ts'

const obstacle = findObstacle()
let stage: Stage
let built: string
/** Two machines, each with its own agent at its own node. */
let agents: Awaited<ReturnType<Stage['startAgent']>>[]

const envOf = (machine: number) => withLibraries(agents[machine].env, built)
const ours = (library: string): string => realpathSync(join(built, library))
const allLocks = () => Array.fromAsync(stage.cluster.locks({}))
const locksIn = async (space: string, name: string) =>
  (await allLocks()).filter(
    ({ resource, granted }) =>
      resource.space === space && resource.name === name && granted !== 'NL',
  )

beforeAll(async () => {
  if (obstacle) return
  stage = await startStage()
  built = join(stage.folder, 'build')
  await build(built)
  agents = await Promise.all(['n1', 'n2'].map((first) => stage.startAgent({ first })))
})
beforeEach(({ skip }) => skip(obstacle !== '', obstacle))
afterAll(() => stage?.close())

test.for([
  ['libdlm.so.3', 26],
  ['libdlm_lt.so.3', 21],
] as const)("%s has the soname and the %i exports of Debian's", async ([library, count]) => {
  const faceOf = async (folder: string) => {
    const file = join(folder, library)
    const symbols = await run('nm', ['--dynamic', '--defined-only', file])
    const section = await run('readelf', ['--dynamic', file])
    return {
      soname: /\(SONAME\).*\[(.*)\]/.exec(section.stdout)?.[1],
      exports: symbols.stdout.match(/(?<= )\w \S+$/gm)?.toSorted(),
    }
  }
  const original = await faceOf(debian.original)
  expect([original.soname, original.exports?.length]).toEqual([library, count])
  expect(await faceOf(built)).toEqual(original)
})

describe('dlm_tool', () => {
  /** Resolves with 'ok', or with the complaint of a call that has failed. */
  const tool = (machine: number, words: string): Promise<string> =>
    run(debian.dlmTool, words.split(' '), { env: envOf(machine) }).then(
      () => 'ok',
      ({ stderr }) => stderr,
    )

  // With Debian's library, the tool would go to the kernel of this machine.
  beforeEach(async () => {
    const env = { ...envOf(0), LD_TRACE_LOADED_OBJECTS: '1' }
    const { stdout } = await run(debian.dlmTool, [], { env })
    expect(stdout).toContain(`libdlm.so.3 => ${join(built, 'libdlm.so.3')} `)
  })

  test('joins a lockspace for longer than it runs, and leaves it as often as it has joined', async () => {
    expect(await tool(0, 'leave twice')).toMatch(/dlm_open_lockspace twice error .* 2\n/)
    for (const words of ['join twice', 'join twice', 'leave twice', 'leave twice'])
      expect(await tool(0, words)).toBe('ok')
    expect(await tool(0, 'leave twice')).toMatch(/dlm_open_lockspace twice error .* 2\n/)
  })

  test('join -e 1 refuses a lockspace that this machine has joined, but not one of another', async () => {
    expect(await tool(0, 'join -e 1 once')).toBe('ok')
    expect(await tool(0, 'join -e 1 once')).toContain('dlm_new_lockspace once error 17\n')
    expect(await tool(1, 'join -e 1 once')).toBe('ok')
    expect(await tool(0, 'leave once')).toBe('ok')
    expect(await tool(0, 'join -e 1 once')).toBe('ok')
  })
})

describe('libo2dlm', () => {
  const startTwo = (domain: string) =>
    Promise.all([0, 1].map((machine) => startO2dlmShell(built, envOf(machine), domain)))

  test('loads our library, shares, tries and waits', async () => {
    const [a, b] = await startTwo('shares')
    expect(loadedBy(a.pid)).toEqual([ours('libdlm_lt.so.3')])
    expect([await a.ask('pr inode'), await b.ask('try-pr inode')]).toEqual(['ok', 'ok'])
    expect(await b.ask('unlock inode')).toBe('ok')
    expect(await b.ask('try-ex inode')).toBe('Trylock failed')

    const waiting = b.ask('ex inode')
    expect((await stage.locks('inode', 2)).map(({ queue }) => queue).toSorted()).toEqual([
      'granted',
      'waiting',
    ])
    expect([await a.ask('unlock inode'), await waiting]).toEqual(['ok', 'ok'])
    expect(await a.ask('try-pr inode')).toBe('Trylock failed')
    expect(await b.leave()).toEqual(['left', 0])
    expect(await a.ask('try-ex inode')).toBe('ok')
    expect(await a.leave()).toEqual(['left', 0])
  })

  test('passes a value on, also to a program in Node.js', async () => {
    const [a, b] = await startTwo('values')
    // A value lives only as long as some lock on its resource.
    const space = stage.cluster.lockspace('values')
    await using _keeper = await space.acquire('super', { mode: 'NL' })
    expect([await a.ask('ex super'), await a.ask('read super')]).toEqual(['ok', ''])
    expect([await a.ask('write super seven'), await a.ask('unlock super')]).toEqual(['ok', 'ok'])
    expect([await b.ask('pr super'), await b.ask('read super')]).toEqual(['ok', 'seven'])
    // A reader's bytes go nowhere.
    expect([await b.ask('write super eight'), await b.ask('unlock super')]).toEqual(['ok', 'ok'])
    await using reader = await space.acquire('super', { mode: 'PR', useValue: true })
    expect(Buffer.from(reader.value?.bytes ?? []).toString()).toBe('seven'.padEnd(32, '\0'))
  })
})

describe('two lvmlockd', () => {
  const hasNamespaces = obstacle === '' && canPretendHosts()
  beforeEach(({ skip }) => skip(!hasNamespaces, 'this machine does not allow `unshare --mount`'))

  /** Each pair has new agents, which know no lockspace of an earlier pair. */
  async function startTwo(group: string): Promise<Lvmlockd[]> {
    await stage.whole()
    agents = await Promise.all(agents.map((agent) => agent.replace()))
    const daemons = [0, 1].map((machine) => new Lvmlockd(built, envOf(machine), group))
    for (const daemon of daemons) {
      await daemon.start()
      expect(loadedBy(daemon.pid)).toEqual([ours('libdlm_lt.so.3')])
      await daemon.startGroup()
    }
    return daemons
  }

  test('exclude each other, share, pass a version on, and stop', async () => {
    const [a, b] = await startTwo('daily')
    for (const what of ['gl', 'vg', 'lv'] as const) {
      expect(await a.lock(what, 'ex')).toBe(0)
      expect([await b.lock(what, 'ex'), await b.lock(what, 'sh')]).toEqual([BUSY, BUSY])
      expect([await a.lock(what, 'un'), await b.insist(what)]).toEqual([0, 0])
      expect([await b.lock(what, 'un'), await b.lock(what, 'sh')]).toEqual([0, 0])
      expect([await a.lock(what, 'ex'), await a.lock(what, 'sh')]).toEqual([BUSY, 0])
      expect([await a.lock(what, 'un'), await b.lock(what, 'un')]).toEqual([0, 0])
    }

    expect([await a.insist('vg'), await a.ask('vg_update', { version: 4711 })]).toEqual([0, 0])
    expect([await a.lock('vg', 'un'), await b.insist('vg')]).toEqual([0, 0])
    await expect.poll(() => b.log).toMatch(/R VGLK res_lock rv 0 read vb 101 0 4711\n/)
    expect(await locksIn('lvm_daily', 'VGLK')).toMatchObject([
      { granted: 'EX', node: 'n2', program: { name: 'lvmlockd (libdlm)', pid: b.pid } },
    ])

    expect(await b.ask('stop_vg')).toBe(0)
    expect(await a.insist('vg')).toBe(0)
    await expect.poll(() => b.log).toContain('S lvm_daily rem_lockspace done 0')
    // The daemon creates the lockspace as a new one, so its release must have counted.
    await expect.poll(() => b.ask('start_vg')).toBe(0)
    expect([await b.ask('start_wait'), await b.lock('vg', 'sh')]).toEqual([0, BUSY])
  })

  test('keep the locks of a killed daemon, which adopts them at its next start', async () => {
    const [a, b] = await startTwo('crash')
    expect([await a.lock('lv', 'ex'), await a.lock('vg', 'ex')]).toEqual([0, 0])
    expect([await a.lock('gl', 'ex'), await a.lock('gl', 'un')]).toEqual([0, 0])
    await expect.poll(() => a.readAdoptFile()).toContain(VOLUME)
    a.signal('SIGKILL')
    await a.ended
    const volume = () => locksIn('lvm_crash', VOLUME)
    await expect.poll(volume).toMatchObject([{ granted: 'EX', orphan: true }])
    expect([await b.lock('lv', 'sh'), await b.lock('vg', 'sh')]).toEqual([BUSY, BUSY])
    // The conversion to NL has cleared the flag, so no third orphan is left.
    const orphans = async () =>
      (await allLocks())
        .filter(({ orphan, resource }) => orphan && /crash|global/.test(String(resource.space)))
        .map(({ resource }) => resource.name)
        .toSorted()
    await expect.poll(orphans).toEqual(['VGLK', VOLUME])

    await a.start()
    await expect.poll(() => a.log).toMatch(/adopt_locks (done|failed)/)
    expect(a.log).toContain(`adopt success lv crash ${VOLUME} ex`)
    // The daemon tries the shared mode first, and needs EAGAIN to try the other one.
    expect(a.log).toContain('adopt success vg crash ex')
    expect(a.log).toContain('adopt_locks done')
    const [adopted] = await volume()
    expect([adopted.orphan ?? false, adopted.program?.pid]).toEqual([false, a.pid])
    expect([await b.insist('vg'), await b.lock('lv', 'sh')]).toEqual([0, BUSY])
    expect([await a.lock('lv', 'un'), await b.insist('lv')]).toEqual([0, 0])
  })

  test('keep their locks when a node is killed', async () => {
    const [a, b] = await startTwo('move')
    expect(await a.lock('lv', 'ex')).toBe(0)
    await stage.node('n1').kill()
    const node = async () => (await locksIn('lvm_move', VOLUME))[0]?.node
    await expect.poll(node).toMatch(/n2|n3/)
    expect([await b.lock('lv', 'sh'), a.isDead()]).toEqual([BUSY, false])
    expect([await a.lock('lv', 'un'), await b.insist('lv')]).toEqual([0, 0])
  })

  /** `holdfast release` would also take the lock in NL that the other daemon keeps. */
  async function revoke(group: string): Promise<void> {
    const [{ node, session, lock }] = await locksIn(`lvm_${group}`, VOLUME)
    await stage.cluster.revoke(`${node}/${session}#${lock}`)
  }
  const losses: Record<string, (holder: Lvmlockd, group: string) => Promise<unknown>> = {
    'an operator takes it': (_, group) => revoke(group),
    // In the other cases only the kernel's timer can end the daemon.
    'an operator takes it from a stopped daemon': (holder, group) => {
      holder.signal('SIGSTOP')
      return revoke(group)
    },
    'daemon and agent hang, and their node dies': (holder) => {
      holder.signal('SIGSTOP')
      agents[0].stop()
      return stage.node('n1').kill()
    },
  }

  test.for(Object.keys(losses))('never both live with a lock when %s', async (loss) => {
    const group = `loss${Object.keys(losses).indexOf(loss)}`
    const [a, b] = await startTwo(group)
    expect([await a.lock('lv', 'ex'), await b.lock('lv', 'ex')]).toEqual([0, BUSY])
    const granted = b.insist('lv').then((result) => ({ result, isHolderDead: a.isDead() }))
    await losses[loss](a, group)
    expect(await granted).toEqual({ result: 0, isHolderDead: true })
    expect(await a.ended).toBe('SIGKILL')
  })

  test('end a daemon whose agent dies, and keep its volume locked until it adopts', async () => {
    const [a, b] = await startTwo('alone')
    expect(await a.lock('lv', 'ex')).toBe(0)
    await expect.poll(() => a.readAdoptFile()).toContain(VOLUME)
    agents[0] = await agents[0].replace()
    expect(await a.ended).toBe('SIGKILL')
    await expect.poll(() => locksIn('lvm_alone', VOLUME)).toMatchObject([{ orphan: true }])
    expect(await b.lock('lv', 'ex')).toBe(BUSY)

    // The new agent knows no lockspace, and the daemon only opens them.
    for (const space of ['lvm_global', 'lvm_alone'])
      await run(debian.dlmTool, ['join', space], { env: envOf(0) })
    await a.start()
    expect([await a.lock('lv', 'un'), await b.insist('lv')]).toEqual([0, 0])
  })
})
