/**
 * Worlds that have once failed. A seed means another world after each edit of the draws, so the file has what
 * was drawn: the nodes, the timing, the clients, and the faults with their times.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import type { SwarmOptions } from '../world/options.ts'
import type { WorldSpec } from './world-spec.ts'

export interface SavedWorld {
  readonly name: string
  readonly programs: boolean
  readonly options: SwarmOptions
}

const FILE = new URL('../../saved-worlds.jsonl', import.meta.url)

export function readSavedWorlds(): readonly SavedWorld[] {
  const lines = readFileSync(FILE, 'utf8').split('\n')
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line))
}

export function findSavedWorld(name: string): SavedWorld {
  const world = readSavedWorlds().find((one) => one.name === name)
  if (world === undefined) throw new Error(`saved-worlds.jsonl has no world called ${name}`)
  return world
}

export function specOf({ name, programs, options }: SavedWorld): WorldSpec {
  return { seed: options.seed, programs, saved: name }
}

/** Replaces a world of the same name. */
export function saveWorld(world: SavedWorld): void {
  const others = readSavedWorlds().filter(({ name }) => name !== world.name)
  writeFileSync(FILE, [...others, world].map((one) => `${toLine(one)}\n`).join(''))
}

/** JSON has no infinity, but it reads a number that is too large as one. */
export function toLine(world: SavedWorld): string {
  return JSON.stringify(world, (_, value) => (value === Infinity ? JSON.rawJSON('1e999') : value))
}
