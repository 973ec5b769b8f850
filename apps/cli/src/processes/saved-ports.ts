import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readTextFile } from '@holdfast/driver/internal'
import { findFreePorts } from './free-ports.ts'

/**
 * The ports of a development cluster, saved in its data directory so that nodes keep their addresses even if
 * a requested port was in use at the first start.
 */
export interface ChosenPorts {
  /** The ports to use now. Fewer than asked for when there are no more free ones. */
  readonly ports: readonly number[]
  /** The saved ports, when one of them is in use and others are taken this time. */
  readonly taken?: readonly number[]
}

/** Returns the ports of a cluster. The directory must exist. */
export async function choosePorts(
  data: string,
  asked: number,
  count: number,
): Promise<ChosenPorts> {
  const file = join(data, 'ports')
  const saved = await readPorts(file, asked, count)
  const free = await Promise.all(saved.map((port) => findFreePorts(port, 1)))
  const areFree = free.every(([port], index) => port === saved[index])
  if (saved.length > 0 && areFree) return { ports: saved }
  const ports = await findFreePorts(asked, count)
  if (saved.length > 0) return { ports, taken: saved }
  await writeFile(file, `${[asked, ...ports].join(' ')}\n`)
  return { ports }
}

/** The first port requested at the last start; `undefined` for a new directory. */
export async function lastAskedPort(data: string): Promise<number | undefined> {
  const [asked] = await readNumbers(join(data, 'ports'))
  return asked
}

/** The saved ports. Empty if there are none, or if the user requests different ports than last time. */
async function readPorts(file: string, asked: number, count: number): Promise<readonly number[]> {
  const [askedThen, ...ports] = await readNumbers(file)
  return askedThen === asked && ports.length === count ? ports : []
}

async function readNumbers(file: string): Promise<readonly number[]> {
  const text = await readTextFile(file, { bytesMax: 65_536 }).catch(() => '')
  return text
    .trim()
    .split(' ')
    .map(Number)
    .filter((port) => port > 0)
}
