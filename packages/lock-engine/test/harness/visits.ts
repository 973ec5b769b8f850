/** How many items of its queues, sets, maps, trees and lists an engine looks at: what a call costs, whatever the machine. */
import { Queue } from '@holdfast/primitives/internal'
import { IntervalTree } from '../../src/master/interval-tree.ts'
import { SmallSet } from '../../src/services/small-set.ts'

/** Counts the items that iterators and filters return while `act` runs. */
export function visitsOf(act: () => void): number {
  let visits = 0
  const count = (items: number): void => {
    visits += items
  }
  const restore = [
    countIterated(Queue.prototype, count),
    countIterated(SmallSet.prototype, count),
    countMapped(count),
    countTested(count),
    countFiltered(count),
  ]
  try {
    act()
  } finally {
    for (const each of restore) each()
  }
  return visits
}

type Count = (items: number) => void

function countIterated(items: Iterable<unknown>, count: Count): () => void {
  const iterate = items[Symbol.iterator]
  items[Symbol.iterator] = function* counted(this: Iterable<unknown>) {
    const iterator = iterate.call(this)
    for (let next = iterator.next(); next.done !== true; next = iterator.next()) {
      count(1)
      yield next.value
    }
  }
  return () => {
    items[Symbol.iterator] = iterate
  }
}

function countMapped(count: Count): () => void {
  const { values } = Map.prototype
  Map.prototype.values = function* counted(this: Map<unknown, unknown>) {
    for (const value of values.call(this)) {
      count(1)
      yield value
    }
    return undefined
  }
  return () => {
    Map.prototype.values = values
  }
}

function countTested(count: Count): () => void {
  const { some } = IntervalTree.prototype
  IntervalTree.prototype.some = function counted(range, test) {
    return some.call(this, range, (item) => {
      count(1)
      return test(item)
    })
  }
  return () => {
    IntervalTree.prototype.some = some
  }
}

function countFiltered(count: Count): () => void {
  const { filter } = Array.prototype
  Array.prototype.filter = function counted(this: unknown[], ...test: [never]) {
    count(this.length)
    return filter.apply(this, test)
  }
  return () => {
    Array.prototype.filter = filter
  }
}
