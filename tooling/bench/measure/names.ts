/** The CPU cost of a lock as a function of how many other names are locked, and the memory per held lock. */
import { createRandom } from '@holdfast/primitives'
import { heapBytes } from './heap-bytes.ts'
import { measureRounds } from './rounds.ts'
import { SingleNodeEngine } from './single-node-engine.ts'
import { tableOf } from './table.ts'

export interface NameRow {
  readonly held: number
  /** CPU time to lock and unlock a fresh name, in µs. */
  readonly newName: number
  /** CPU time to convert a held lock from NL to EX and back, in µs. */
  readonly conversion: number
  /** Heap bytes per held lock. */
  readonly bytes: number
}

const SIZES = [1_000, 100_000, 1_000_000]
/** Fresh names per ms of the engine's clock. Each is retained for ten seconds after its unlock. */
const namesPerMs = 10

export function measureNames(forMs: number, sizes = SIZES): readonly NameRow[] {
  const random = createRandom('bench names')
  const tables = sizes.map((size) => {
    process.stderr.write(`${size} names ...\n`)
    return createTable(size)
  })
  const timed = tables.flatMap((table) => [
    { table, column: 'newName', run: () => table.useNewName() },
    { table, column: 'conversion', run: (lock: number) => table.convert(lock) },
  ])
  const means = measureRounds(timed, ({ table }) => 1 + random.below(table.held), forMs)
  return tables.map((table) => {
    const of = (column: string): number => {
      const each = timed.find((one) => one.table === table && one.column === column)
      return (each && means.get(each)) ?? Number.NaN
    }
    const { held, bytes } = table
    return { held, newName: of('newName'), conversion: of('conversion'), bytes }
  })
}

export function nameTable(rows: readonly NameRow[]): string {
  const cells = rows.map(({ held, newName, conversion, bytes }) => [
    held.toLocaleString('en'),
    newName.toFixed(1),
    conversion.toFixed(1),
    bytes.toFixed(0),
  ])
  const titles = ['locks held', 'µs/new name', 'µs/conversion up and down', 'bytes/lock']
  return tableOf(titles, cells)
}

interface Table {
  readonly held: number
  readonly bytes: number
  useNewName(): void
  convert(lock: number): void
}

function createTable(held: number): Table {
  const before = heapBytes()
  const node = new SingleNodeEngine(held + 2)
  for (let name = 0; name < held; name += 1) {
    node.request({ name: `held-${name}`, mode: 'NL' }, 'granted')
  }
  const bytes = (heapBytes() - before) / held
  let names = 0
  return {
    held,
    bytes,
    useNewName() {
      names += 1
      node.now = names / namesPerMs
      node.unlock(node.request({ name: `new-${names}`, mode: 'EX' }, 'granted'), 'unlocked')
      node.tick()
    },
    convert(lock) {
      node.convert(lock, 'EX')
      node.convert(lock, 'NL')
    },
  }
}
