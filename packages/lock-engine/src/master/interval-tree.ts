import { invariant } from '@holdfast/primitives/internal'
import type { LockRange } from '../model/messages.ts'
import { endOf, startOf } from '../model/range.ts'

class Node<Item> {
  readonly start: bigint
  readonly end: bigint
  readonly item: Item
  /** `someOther` ignores items of a given party. */
  readonly party: unknown
  /** Rises with every added item. Items with equal starts are sorted by it. */
  readonly added: number
  left: Node<Item> | undefined
  right: Node<Item> | undefined
  height = 1
  /** The node with the furthest end in this subtree. */
  furthest: Node<Item> = this
  /** The node with the furthest end among those of other parties than that one's. */
  furthestOther: Node<Item> | undefined

  constructor(range: LockRange | undefined, item: Item, party: unknown, added: number) {
    this.start = startOf(range)
    this.end = endOf(range)
    this.item = item
    this.party = party
    this.added = added
  }
}

/**
 * Finds the items whose ranges overlap a range. An item is in the tree at most once; ranges may be equal.
 *
 * An AVL tree by start. Each node knows how far its subtree reaches. Adding and removing cost O(log n). So does
 * finding the first overlap, and each further one costs at most as much again.
 */
export class IntervalTree<Item> {
  readonly #nodes = new Map<Item, Node<Item>>()
  #root: Node<Item> | undefined
  #added = 0

  get size(): number {
    return this.#nodes.size
  }

  /** The height of the tree: at most 1.45 times the logarithm of `size`. */
  get depth(): number {
    return heightOf(this.#root)
  }

  /** Throws when the item is in the tree already. */
  add(range: LockRange | undefined, item: Item, party: unknown = item): void {
    invariant(!this.#nodes.has(item), 'an item is in an interval tree once')
    this.#added += 1
    const node = new Node(range, item, party, this.#added)
    this.#nodes.set(item, node)
    this.#root = withNode(this.#root, node)
  }

  /** Returns false when the item is not in the tree with exactly this range. */
  remove(range: LockRange | undefined, item: Item): boolean {
    const node = this.#nodes.get(item)
    if (node?.start !== startOf(range) || node.end !== endOf(range)) return false
    this.#nodes.delete(item)
    this.#root = withoutNode(this.#root, node)
    return true
  }

  /**
   * Returns true as soon as `test` does for an overlapping item. Visits the items by rising start. The tree must
   * not change meanwhile. The items of the party `except` are left out, and cost nothing.
   */
  some(range: LockRange | undefined, test: (item: Item) => boolean, except?: unknown): boolean {
    return someBelow(this.#root, { start: startOf(range), end: endOf(range), except, test })
  }

  /** True when an item of another party overlaps `range`. Costs O(log n), however many items that party has. */
  someOther(range: LockRange | undefined, party: unknown): boolean {
    return someOther(this.#root, startOf(range), endOf(range), party)
  }

  /** The first item that `some` visits. */
  first(range: LockRange | undefined, except: unknown): Item | undefined {
    let found: Item | undefined
    const take = (item: Item): boolean => {
      found = item
      return true
    }
    this.some(range, take, except)
    return found
  }

  /** All overlapping items, in the order of `some`. The tree may change afterwards. */
  overlapping(range: LockRange | undefined): readonly Item[] {
    const found: Item[] = []
    this.some(range, (item) => {
      found.push(item)
      return false
    })
    return found
  }
}

interface Search<Item> extends LockRange {
  readonly except: unknown
  readonly test: (item: Item) => boolean
}

function someBelow<Item>(node: Node<Item> | undefined, search: Search<Item>): boolean {
  const { start, end, except, test } = search
  if (node === undefined || !reaches(node, start, except)) return false
  if (someBelow(node.left, search)) return true
  if (node.start > end) return false
  if (node.end >= start && node.party !== except && test(node.item)) return true
  return someBelow(node.right, search)
}

/** Looks at one side of each node only: all items on the left start early enough. */
function someOther<Item>(
  root: Node<Item> | undefined,
  start: bigint,
  end: bigint,
  party: unknown,
): boolean {
  let node = root
  while (node !== undefined && reaches(node, start, party)) {
    if (node.start > end) node = node.left
    else if (node.party !== party && node.end >= start) return true
    else if (node.left !== undefined && reaches(node.left, start, party)) return true
    else node = node.right
  }
  return false
}

/** True when an item of another party ends at `start` or later. */
function reaches<Item>(
  { furthest, furthestOther }: Node<Item>,
  start: bigint,
  party: unknown,
): boolean {
  const other = furthest.party === party ? furthestOther : furthest
  return other !== undefined && other.end >= start
}

function withNode<Item>(root: Node<Item> | undefined, node: Node<Item>): Node<Item> {
  if (root === undefined) return node
  if (node.start < root.start) root.left = withNode(root.left, node)
  else root.right = withNode(root.right, node)
  return balanced(root)
}

function withoutNode<Item>(root: Node<Item> | undefined, node: Node<Item>): Node<Item> | undefined {
  if (root === undefined) return undefined
  if (root === node) return joined(root.left, root.right)
  if (isBefore(node, root)) root.left = withoutNode(root.left, node)
  else root.right = withoutNode(root.right, node)
  return balanced(root)
}

function isBefore<Item>(a: Node<Item>, b: Node<Item>): boolean {
  return a.start < b.start || (a.start === b.start && a.added < b.added)
}

/** Joins the two subtrees of a removed node. */
function joined<Item>(
  left: Node<Item> | undefined,
  right: Node<Item> | undefined,
): Node<Item> | undefined {
  if (right === undefined) return left
  let first = right
  while (first.left !== undefined) first = first.left
  first.right = withoutFirst(right)
  first.left = left
  return balanced(first)
}

function withoutFirst<Item>(root: Node<Item>): Node<Item> | undefined {
  if (root.left === undefined) return root.right
  root.left = withoutFirst(root.left)
  return balanced(root)
}

/** Rebalances a tree after one of its sides grew or shrank by at most one level. Returns the new root. */
function balanced<Item>(root: Node<Item>): Node<Item> {
  const { left, right } = root
  if (left !== undefined && left.height > heightOf(right) + 1) {
    const low = left.right
    if (low === undefined || low.height <= heightOf(left.left)) return rotateRight(root, left)
    return rotateRight(root, rotateLeft(left, low))
  }
  if (right !== undefined && right.height > heightOf(left) + 1) {
    const low = right.left
    if (low === undefined || low.height <= heightOf(right.right)) return rotateLeft(root, right)
    return rotateLeft(root, rotateRight(right, low))
  }
  summarize(root)
  return root
}

/** Makes `top`, the left child of `root`, the new root. */
function rotateRight<Item>(root: Node<Item>, top: Node<Item>): Node<Item> {
  root.left = top.right
  top.right = root
  summarize(root)
  summarize(top)
  return top
}

/** Makes `top`, the right child of `root`, the new root. */
function rotateLeft<Item>(root: Node<Item>, top: Node<Item>): Node<Item> {
  root.right = top.left
  top.left = root
  summarize(root)
  summarize(top)
  return top
}

function summarize<Item>(node: Node<Item>): void {
  const { left, right } = node
  node.height = Math.max(heightOf(left), heightOf(right)) + 1
  node.furthest = node
  node.furthestOther = undefined
  for (const side of [left, right]) {
    if (side === undefined) continue
    reachTo(node, side.furthest)
    if (side.furthestOther !== undefined) reachTo(node, side.furthestOther)
  }
}

function reachTo<Item>(node: Node<Item>, candidate: Node<Item>): void {
  const { furthest, furthestOther } = node
  if (candidate.end > furthest.end) {
    if (candidate.party !== furthest.party) node.furthestOther = furthest
    node.furthest = candidate
  } else if (candidate.party !== furthest.party) {
    const isFurther = furthestOther === undefined || candidate.end > furthestOther.end
    if (isFurther) node.furthestOther = candidate
  }
}

function heightOf<Item>(node: Node<Item> | undefined): number {
  return node === undefined ? 0 : node.height
}
