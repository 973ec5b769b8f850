/** A pod keeps its network, host name and volumes. Each start of its container has new process ids and mounts. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { prove } from '../faults/testbed.ts'
import { command } from '../network/command.ts'
import { addHost, onHost } from '../network/hosts.ts'
import type { Port } from '../network/switch.ts'
import { REPLICA } from './image.ts'
import type { Command, ReplicaSettings } from './replica.ts'

/** Where containers see the run's directory, which their own `/tmp` hides. */
export const VOLUME = '/run/volume'
export const DATA_DIR = '/var/lib/holdfast'
/** The writable volumes of the chart and the manifests, and the `/dev/shm` that each pod has. */
export const POD_VOLUMES: readonly string[] = ['/dev/shm', '/tmp', DATA_DIR]
const ANSWER_MS = 60_000
/** Until the new `/proc` is mounted, the old one tells the process id by which the trial can signal it. */
const ENTRYPOINT = `read pid rest </proc/self/stat
mount -t proc none /proc
mount -t tmpfs none /var/lib
mkdir ${DATA_DIR}
for path in ${POD_VOLUMES.join(' ')}; do mount --bind /run/$(hostname).volumes$path $path; done
echo $pid >&4
exec "$@" 4>&-`

export interface Pod {
  readonly name: string
  readonly port: Port
}

export interface Container {
  readonly name: string
  readonly pod: Pod
  isRunning(): boolean
  signal(signal: NodeJS.Signals): void
  ask(command: Command): Promise<number>
}

export async function mountVolume(folder: string): Promise<void> {
  mkdirSync(VOLUME)
  await command('mount', '--bind', folder, VOLUME)
}

export async function createPod(port: Port, add: typeof addHost = addHost): Promise<Pod> {
  const name = `pod-${port}`
  await add(name, port)
  for (const path of POD_VOLUMES) mkdirSync(`/run/${name}.volumes${path}`, { recursive: true })
  writeFileSync(`/run/${name}`, '')
  await command('unshare', `--uts=/run/${name}`, 'hostname', name)
  return { name, port }
}

/** Its address then answers nothing, not even with a reset. */
export async function deletePod({ name, port }: Pod): Promise<void> {
  await command('ip', '-n', name, 'link', 'delete', `host${port}`)
  await command('ip', 'netns', 'delete', name)
}

/**
 * Linux gives a new namespace the lowest free number, so on a quiet host a container gets that of its predecessor.
 * This occupies the lower numbers that other programs have freed.
 */
export async function fillNamespacesBelow(number: number): Promise<void> {
  const file = `/run/${randomUUID()}`
  writeFileSync(file, '')
  await command('unshare', `--uts=${file}`, 'true')
  if (statSync(file).ino < number) await fillNamespacesBelow(number)
}

export async function startContainer<Settings extends Pick<ReplicaSettings, 'name' | 'folder'>>(
  pod: Pod,
  settings: Settings,
): Promise<Container> {
  const { name, folder } = settings
  const [enter = '', ...inPod] = [...onHost(pod.name), `--uts=/run/${pod.name}`]
  const unshare = ['unshare', '--pid', '--mount', '--kill-child', 'sh', '-ec', ENTRYPOINT, 'sh']
  const replica = [process.execPath, join(VOLUME, REPLICA)]
  const log = openSync(join(folder, `${name}.log`), 'a')
  const child = spawn(enter, [...inPod, ...unshare, ...replica], {
    env: {
      PATH: process.env['PATH'],
      NEMESIS_CLIENT: JSON.stringify(settings),
    },
    stdio: ['ignore', log, log, 'ipc', 'pipe'],
  })
  closeSync(log)
  const [line] = await Promise.race([
    once(child.stdio[4] as Readable, 'data'),
    once(child, 'exit').then(() => []),
  ])
  const pid = Number(String(line))
  prove(pid > 1, `${name} did not start: see its log`)
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
  return {
    name,
    pod,
    isRunning,
    signal: (signal) => void (isRunning() && process.kill(pid, signal)),
    async ask(question) {
      prove(isRunning(), `${name} has ended: see its log`)
      child.send(question, () => undefined)
      const signal = AbortSignal.timeout(ANSWER_MS)
      const [answer] = await once(child, 'message', { signal }).catch(() => [])
      prove(answer !== undefined, `${name} did not answer "${question.kind}": see its log`)
      return answer
    },
  }
}
