import { iterateBounded } from '@holdfast/primitives/internal'
import { grantsMax, pass } from './granting.ts'
import type { MasterServices } from './master-services.ts'
import type { Freed, Resource } from './resource.ts'

/** A lost node may have had calls on any number of resources. */
const RESOURCES_MAX = 128
const VISITS_PER_PASS = 8

/**
 * Resources that need a grant pass over their queues. Either a failed node had locks there and the view was
 * installed while this node could not grant, or an earlier pass reached its work limit.
 */
export class DuePasses {
  readonly #master: MasterServices
  /** The resources, each with the ranges released on it. */
  readonly #due = new Map<Resource, Freed[]>()

  constructor(master: MasterServices) {
    this.#master = master
  }

  get isEmpty(): boolean {
    return this.#due.size === 0
  }

  has(resource: Resource): boolean {
    return this.#due.has(resource)
  }

  add(resource: Resource, freed: readonly Freed[]): void {
    const known = this.#due.get(resource)
    if (known === undefined) this.#due.set(resource, [...freed])
    else for (const part of freed) known.push(part)
  }

  forget(resource: Resource): void {
    this.#due.delete(resource)
  }

  /** Runs one pass on each resource of one chunk, and returns these resources. */
  run(): readonly Resource[] {
    const resources = [...iterateBounded(this.#due.keys(), RESOURCES_MAX)]
    this.#master.countVisits(resources.length * VISITS_PER_PASS)
    for (const resource of resources) this.#runOn(resource)
    return resources
  }

  /**
   * Runs the resource's outstanding passes. Call this before a `noQueue` call. Stops at `grantsMax` grants;
   * that call is then denied, because others are still queued ahead of it.
   */
  finish(resource: Resource): void {
    const { portion } = this.#master.limits
    for (let left = grantsMax; left > 0 && this.#due.has(resource); left -= portion)
      this.#runOn(resource)
  }

  #runOn(resource: Resource): void {
    const freed = this.#due.get(resource) ?? []
    this.#due.delete(resource)
    if (resource.tree.state === 'open') pass(this.#master, resource, freed)
  }
}
