import type { Random } from '@holdfast/primitives/internal'
import type { World } from '../world/world.ts'

/** Begins a fault. Returns a function that ends it, or `undefined` when the fault is not possible now. */
export type Fault = (world: World, random: Random) => (() => void) | undefined
