/** Runs Debian's lvmlockd on a pretended host, and talks to it as the commands of LVM do. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFailed, onTestFinished } from 'vitest'
import { debian, here } from './programs.ts'

/** The result of a request for a lock that another host has. */
export const BUSY = -11
/** The name of the lock of the only volume in each group. */
export const VOLUME = 'volume-0000-0000-0000-0000-0000-000001'

const GROUP_UUID = 'group0-0000-0000-0000-0000-0000-000001'
const CLUSTER = 'kernel/config/dlm/cluster'

type Fields = Record<string, string | number>

/** The arguments of `unshare` that run a command on the host in that folder. */
const onHost = (folder: string): string[] => ['-rm', join(here, 'host.sh'), folder]

/** Lays out what lvmlockd reads of the kernel. */
function makeHost(parent: string): string {
  const folder = mkdtempSync(join(parent, 'host-'))
  const files = {
    [`${CLUSTER}/cluster_name`]: 'trial\n',
    [`${CLUSTER}/spaces/.keep`]: '',
    devices: '253 device-mapper\n',
    'dev/null': '',
    'dev/mapper/control': '',
  }
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}

export function canPretendHosts(): boolean {
  const folder = makeHost(tmpdir())
  const { status } = spawnSync('unshare', [...onHost(folder), 'true'])
  rmSync(folder, { recursive: true })
  return status === 0
}

/** The lvmlockd of one host, with one volume group. The daemon ends with the test. */
export class Lvmlockd {
  /** What its present process has logged. */
  log = ''
  /** Resolves with the signal that has ended its process, or else with the exit code. */
  ended!: Promise<string | number>
  readonly #folder: string
  readonly #env: NodeJS.ProcessEnv
  readonly #group: string
  #child!: ChildProcess
  #socket!: Socket
  #lines!: AsyncIterator<string>

  constructor(built: string, env: NodeJS.ProcessEnv, group: string) {
    this.#folder = makeHost(built)
    this.#group = group
    this.#env = {
      ...env,
      LD_PRELOAD: join(built, 'device-mapper.so'),
      ACTIVE_NAME: `${group}-volume`,
      ACTIVE_UUID: `LVM-${`${GROUP_UUID}${VOLUME}`.replaceAll('-', '')}`,
    }
    onTestFailed(() => console.error(this.log.slice(-3_000)))
  }

  get pid(): number {
    return this.#child.pid as number
  }

  /** Resolves when the daemon answers, which is after its adoptions. */
  async start(): Promise<void> {
    const path = (name: string): string => join(this.#folder, name)
    const files = ['-p', path('pid'), '-s', path('socket'), '--adopt-file', path('adopt')]
    const command = [debian.lvmlockd, '-D', '-g', 'dlm', '--adopt', '1', ...files]
    const child = spawn('unshare', [...onHost(this.#folder), ...command], { env: this.#env })
    this.#child = child
    this.ended = once(child, 'close').then(([code, signal]) => signal ?? code)
    onTestFinished(() => void child.kill('SIGKILL'))
    this.log = ''
    child.stderr.on('data', (chunk) => {
      this.log += chunk
    })
    await expect.poll(() => this.log.includes('lvmlockd started') || this.isDead()).toBe(true)
    this.#socket = connect(path('socket'))
    await once(this.#socket, 'connect')
    this.#lines = createInterface(this.#socket)[Symbol.asyncIterator]()
    expect(await this.ask('hello')).toBe(0)
  }

  /** Does what `vgchange --lock-start` does, and lists the lockspaces as dlm_controld would. */
  async startGroup(): Promise<void> {
    expect(await this.ask('start_vg')).toBe(0)
    // An early `start_wait` would look again only after 2 s.
    await expect.poll(() => this.log.match(/lm_add_lockspace done/g)?.length).toBe(2)
    expect(await this.ask('start_wait')).toBe(0)
    for (const space of ['lvm_global', `lvm_${this.#group}`])
      mkdirSync(join(this.#folder, CLUSTER, 'spaces', space), { recursive: true })
  }

  /** Asks once for the lock of all groups, of the group, or of its volume. */
  lock(what: 'gl' | 'vg' | 'lv', mode: 'ex' | 'sh' | 'un'): Promise<number> {
    const volume = { lv_name: 'volume', lv_uuid: VOLUME, lv_lock_args: 'dlm', opts: 'persistent' }
    // Even with 0, the daemon would try once more after a second.
    return this.ask(`lock_${what}`, { mode, max_retries: -1, ...(what === 'lv' && volume) })
  }

  /** Asks until the answer is not `BUSY`. */
  async insist(what: 'gl' | 'vg' | 'lv'): Promise<number> {
    for (; ; await sleep(5)) {
      const result = await this.lock(what, 'ex')
      if (result !== BUSY) return result
    }
  }

  /** Resolves with the result: 0, or a negative errno. */
  async ask(request: string, more: Fields = {}): Promise<number> {
    const fields = {
      request,
      cmd: 'trial',
      vg_name: this.#group,
      vg_uuid: GROUP_UUID,
      vg_lock_type: 'dlm',
      vg_lock_args: '1.0.0:trial',
      ...more,
    }
    const lines = Object.entries(fields).map(([key, value]) => `${key} = ${JSON.stringify(value)}`)
    this.#socket.write(`${lines.join('\n')}\n\n##\n`)
    let result = Number.NaN
    for (;;) {
      const { value, done } = await this.#lines.next()
      if (done) throw new Error(`lvmlockd has ended during ${request}`)
      if (value === '##') return result
      result = Number(/^(?:op_)?result ?= ?(-?\d+)/.exec(value)?.[1] ?? result)
    }
  }

  /** The file from which the next start learns the locks of volumes. */
  async readAdoptFile(): Promise<string> {
    // The daemon writes it only when a further request wakes it.
    await this.ask('hello')
    return readFileSync(join(this.#folder, 'adopt'), 'utf8')
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name)
  }

  /** True when the process can run no more code of its own. A busy kernel may still be clearing it away. */
  isDead(): boolean {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return true
    const status = readFileSync(`/proc/${this.pid}/status`, 'utf8')
    const pending = BigInt(`0x${/^ShdPnd:\s+(\w+)/m.exec(status)?.[1]}`)
    const sigkill = 1n << 8n
    return /^State:\s+[ZX]/m.test(status) || (pending & sigkill) !== 0n
  }
}
