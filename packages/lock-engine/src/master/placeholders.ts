/**
 * Enforces reservations (`../model/reservation.ts`) at the master. Each is a *placeholder* on its resource: a
 * granted copy without a holder's record, which is listed as an orphan.
 *
 * Invariant: a resource has the placeholders of all its reservations before it grants anything. A master
 * creates them from its own list, so they need no transfer. A ticket or marker on a name that nobody uses has no
 * placeholder and needs no master, so it costs a view change nothing.
 *
 * A placeholder may conflict with a granted lock: that of the giver until its unlock, and that of the redeemer
 * until the reservation has ended. No program relies on a placeholder, so that gives no second holder.
 *
 * The reservation of a persistent lock has a placeholder only while that lock is missing: see `backings.ts`.
 */
import { canWrite, canWriteValue, isCompatible } from '../model/lock-mode.ts'
import { orphanNotReady } from '../model/orphan-not-ready.ts'
import { overlaps } from '../model/range.ts'
import { endedByClient } from '../model/reservation.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { emptyValue, invalidated, written } from '../model/value-block.ts'
import { inheritsMax } from '../protocol/lock-messages.ts'
import { bytesOf, needsResource } from '../protocol/reserved-claim.ts'
import { Backings } from './backings.ts'
import { haveSameOwner } from './claims.ts'
import { deny, lacksToken, nextToken, pass } from './granting.ts'
import type { MasterServices } from './master-services.ts'
import { grantInPlaceOf } from './operations.ts'
import { anybody, wantedBy } from './orphans.ts'
import { type Backing, Reserved } from './reserved.ts'
import type { MasterCopy, Resource } from './resource.ts'
import type { Routes } from './routes.ts'
import { isOrphan, isPlaceholder, noteSurvival } from './survival.ts'

/** More placeholders than these stay on an unused resource, because each request would have to make them again. */
const REMADE_MAX = 8

export class Placeholders {
  readonly byId: Map<string, Reserved> = new Map()
  /** The reservations that this node wants the cluster to end. They can no longer be redeemed here. */
  readonly unwanted: Set<string> = new Set()
  readonly backings: Backings
  /** The tickets and markers. */
  readonly #byKey = new Map<ResourceKey, Reserved | Set<Reserved>>()
  #backingCount = 0
  readonly #master: MasterServices

  constructor(master: MasterServices, routes: Routes<MasterCopy>) {
    this.#master = master
    this.backings = new Backings(routes)
  }

  /** True if the resource has reservations, or is a root with some below it. Such a name is never compact. */
  has(key: ResourceKey): boolean {
    if (this.byId.size === 0) return false
    return this.#byKey.has(key) || this.backings.has(key) || this.backings.hasBelow(key)
  }

  /** True if persistent locks are so many that their unused names retire. */
  get isBacklog(): boolean {
    return this.backings.byName.size > this.#master.limits.backlogFrom
  }

  get ticketsAndMarkers(): number {
    return this.byId.size - this.#backingCount
  }

  /** The tickets and markers on a resource. */
  on(key: ResourceKey): Iterable<Reserved> {
    const found = this.#byKey.get(key) ?? []
    return found instanceof Reserved ? [found] : found
  }

  /** `backs`: that of its claim. */
  add(reserved: Reserved, backs: string | undefined): void {
    const { id, key } = reserved
    const found = this.#byKey.get(key)
    this.byId.set(id, reserved)
    if (backs !== undefined) {
      reserved.backing = this.backings.add(backs, reserved, this.#master.view)
      this.#backingCount += 1
    } else if (found instanceof Set) found.add(reserved)
    else this.#byKey.set(key, found ? new Set([found, reserved]) : reserved)
  }

  #forget(reserved: Reserved): void {
    const { id, key, backing } = reserved
    const found = this.#byKey.get(key)
    this.byId.delete(id)
    this.unwanted.delete(id)
    if (backing !== undefined) {
      this.backings.remove(backing, reserved)
      this.#backingCount -= 1
    } else if (found instanceof Set && found.size > 1) found.delete(reserved)
    else this.#byKey.delete(key)
  }

  /** Returns the resource, if this node masters it. */
  remove(reserved: Reserved, isAbandoned: boolean): Resource | undefined {
    this.#forget(reserved)
    const copy = placeholderOf(reserved)
    reserved.copy = undefined
    if (copy === undefined) return undefined
    const { resource } = copy
    resource.end(copy)
    if (isAbandoned && canWriteValue(reserved.claim.mode) && !isHeld(copy))
      resource.value = invalidated(resource.value)
    pass(this.#master, resource, [copy.range])
    return resource
  }

  /** Creates the placeholders that an open resource lacks. */
  place(resource: Resource): void {
    if (!this.has(resource.key)) return
    for (const reserved of this.on(resource.key)) {
      if (reserved.copy?.resource !== resource) reserved.copy = this.#create(resource, reserved)
    }
    if (this.settle(resource)) this.#master.passAgain(resource, [undefined])
  }

  /**
   * Removes the placeholders of a resource that has nothing else, so that its tree can retire. `place` makes them again
   * before the next request. The value block goes too, so it must be empty, and `redeem` must be able to restore that.
   */
  clearIfUnused(resource: Resource): void {
    const { key, size, tree, value } = resource
    if (size === 0 || size > REMADE_MAX || value.bytes.length > 0 || !this.has(key)) return
    if (!hasOnlyPlaceholders(resource)) return
    const backed = this.backings.reservationsOn(key)
    if (backed.length > 0 && (value.valid || !this.isBacklog)) return
    const all = [...this.on(key)]
    const mayGo = ({ copy, claim }: Reserved): boolean =>
      copy?.resource === resource &&
      !needsResource(claim) &&
      (!value.valid || (claim.value ?? claim.range) !== undefined)
    if (tree.state !== 'open' || !all.every(mayGo)) return
    for (const copy of [...resource.copies()]) resource.end(copy)
    for (const reserved of all) reserved.copy = reserved.redeemer = undefined
    this.backings.leave(resource)
  }

  /** Gives each backing whose lock is missing one placeholder. Returns true if it has removed one. */
  settle(resource: Resource): boolean {
    const settlement = this.backings.on(resource)
    if (settlement === undefined || settlement.unsettled.size === 0) return false
    const isEnding = ({ reservations }: Backing): boolean =>
      reservations.every(({ id, copy }) => this.unwanted.has(id) && copy === undefined)
    this.backings.findLocks(settlement, this.#master.view, isEnding)
    let hasRemoved = false
    for (const backing of [...settlement.unsettled]) {
      const { lock, reservations } = backing
      const placed = reservations.find(({ copy }) => copy?.resource === resource)
      const wanted = this.firstWantedOf(backing)
      if (lock !== undefined) settlement.settle(backing, lock)
      else if (placed === undefined && wanted !== undefined)
        wanted.copy = this.#create(resource, wanted)
      if (lock === undefined || placed?.copy === undefined) continue
      resource.end(placed.copy)
      placed.copy = undefined
      hasRemoved = true
    }
    return hasRemoved
  }

  /** The reservation that stands for the lock of a backing, should that be missing. */
  firstWantedOf({ reservations }: Backing): Reserved | undefined {
    return reservations.find(({ id }) => !this.unwanted.has(id))
  }

  /** Any unlock ends the backing, also that of an operator or of a session that is gone by now. */
  onUnlock(copy: MasterCopy): void {
    for (const backing of this.#backingsOf(copy)) this.#abandon(backing.reservations)
  }

  /** The adopter gets the backings of an orphan. Its node ends them once it has made its own. */
  passOn(former: MasterCopy, adopter: MasterCopy): void {
    const backings = this.#backingsOf(former)
    for (const backing of backings) backing.lock = adopter
    if (backings.length > 0)
      noteSurvival(adopter, { inherits: backings.slice(0, inheritsMax).map(({ name }) => name) })
  }

  /** Unsettles them, because the caller is about to change them. */
  #backingsOf(copy: MasterCopy): readonly Backing[] {
    const settlement = this.backings.on(copy.resource)
    settlement?.unsettle(copy)
    return [...(settlement?.unsettled ?? [])].filter(
      ({ lock, reservations }) => lock === copy || reservations.some((one) => one.copy === copy),
    )
  }

  #abandon(reservations: Iterable<Reserved>): void {
    for (const { id } of reservations) this.unwanted.add(id)
  }

  #create(resource: Resource, reserved: Reserved): MasterCopy {
    // An earlier master may have died with the value block. `redeem` restores it from the claim.
    if (resource.isEmpty && resource.value === emptyValue) resource.value = invalidated(emptyValue)
    return reserved.placeOn(resource, this.#master.view.self)
  }

  /** The reservation that an adoption asks for, if it can be redeemed. */
  find(request: MasterCopy, redeem: string | undefined): Reserved | undefined {
    const { resource, wanted } = request
    // A crash during an adoption leaves two. One that waits for a real orphan must let the call have that.
    const isReady = ({ claim, copy }: Reserved): boolean =>
      claim.mode === wanted?.mode && !isHeld(copy as MasterCopy, isOrphan)
    if (redeem === undefined) return this.orphansFor(request).find(isReady)
    const reserved = redeem.endsWith(endedByClient) ? this.byId.get(redeem.slice(0, -1)) : undefined
    const fits = reserved?.key === resource.key && reserved.claim.mode === wanted?.mode
    return fits && !reserved.backing && !this.unwanted.has(reserved.id) ? reserved : undefined
  }

  /** The placeholders of persistent locks that an adoption could take, in any mode. */
  orphansFor(request: MasterCopy): readonly Reserved[] {
    const { resource } = request
    const selector = wantedBy(request)
    return [...(this.backings.on(resource)?.unsettled ?? [])]
      .flatMap(({ reservations }) => reservations)
      .filter(({ id, copy }) => copy?.resource === resource && !this.unwanted.has(id))
      .filter(({ claim }) => selector === anybody || selector === claim.owner)
  }

  /** Grants the reserved lock ahead of all who wait. The placeholder stays until the reservation has ended. */
  redeem(request: MasterCopy, reserved: Reserved): MasterCopy | undefined {
    const master = this.#master
    const { resource } = request
    const { claim, copy, redeemer } = reserved
    const isBeingRedeemed = redeemer?.resource === resource && redeemer.placed
    if (copy === undefined || isBeingRedeemed || isHeld(copy)) {
      deny(master, request, { why: 'no-orphan', words: orphanNotReady })
      return undefined
    }
    if (lacksToken(master, claim.mode, resource)) {
      deny(master, request, { why: 'tokens-used-up' })
      return undefined
    }
    const bytes = resource.value.valid ? undefined : bytesOf(claim)
    if (bytes !== undefined) resource.value = written(resource.value, bytes)
    request.token = canWrite(claim.mode) ? nextToken(master, resource, request.traits) : undefined
    reserved.redeemer = grantInPlaceOf(master, request, copy, claim.mode)
    return reserved.redeemer
  }

  /** Asks to end the chosen reservations, and returns how many are new. */
  purge(isChosen: (reserved: Reserved) => boolean): number {
    const isNew = (one: Reserved): boolean => isChosen(one) && !this.unwanted.has(one.id)
    const chosen = this.byId.values().filter(isNew).toArray()
    for (const one of chosen) this.#abandon(one.backing?.reservations ?? [one])
    return chosen.length
  }

  /** Asks to end the chosen backings of orphans before their holders' unlocks come, so that a purge awaits that. */
  purgeBackings(isChosen: (reserved: Reserved) => boolean): void {
    for (const reserved of this.byId.values()) {
      const lock = reserved.backing?.lock
      const resource = lock?.resource.tree.state === 'open' ? lock.resource : undefined
      if (resource === undefined || !isChosen(reserved)) continue
      if (!lock?.placed) this.place(resource)
      if (reserved.backing?.lock && isOrphan(reserved.backing.lock)) this.unwanted.add(reserved.id)
    }
  }
}

export function hasOnlyPlaceholders(resource: Resource): boolean {
  for (const copy of resource.allCopies()) if (!isPlaceholder(copy)) return false
  return true
}

/** A dropped tree is closed. */
export function placeholderOf({ copy }: Reserved): MasterCopy | undefined {
  return copy?.resource.tree.state === 'open' ? copy : undefined
}

/** True while a real lock of that kind conflicts with the placeholder. */
function isHeld(placeholder: MasterCopy, isOfKind?: (lock: MasterCopy) => boolean): boolean {
  const { resource, granted = 'NL', range } = placeholder
  return [...resource.wholeHolders(), ...resource.parts].some(
    (other) =>
      !isPlaceholder(other) &&
      isOfKind?.(other) !== false &&
      !isCompatible(granted, other.granted) &&
      overlaps(range, other.range) &&
      !haveSameOwner(placeholder, other),
  )
}
