/**
 * Lets `query` show the long names of other programs. The resource of such a name is a hash. So a program with a request also
 * holds NL locks whose names are the pieces of that name:
 *
 *     -piece:   the hash, 32 bytes   the piece's number, 2 bytes   up to 214 bytes of the name
 */
import { createHash } from 'node:crypto'
import type { Lock } from '../lock/lock.ts'
import type { Lockspace } from '../lockspace/lockspace.ts'
import type { LockRequest } from './arguments.ts'
import { bytesOf, hashedName, NAME_BYTES_MAX } from './resource-name.ts'

const PREFIX = '-piece:'
const NUMBER_AT = PREFIX.length + 32
const TEXT_AT = NUMBER_AT + 2
const PIECE_BYTES = NAME_BYTES_MAX - TEXT_AT
/** Other programs see only the hash of a longer name. This length costs 4,900 locks. */
const SHOWN_BYTES_MAX = 1_048_576

/** The locks that encode one name below one root, and how many requests need them. */
interface Spelling {
  readonly parent: Lock
  readonly pieces: Promise<readonly (Lock | undefined)[]>
  requests: number
  /** False when a piece was refused or lost. Then the next request takes new pieces. */
  isWhole: boolean
}

/** The requests for one name share its pieces. Otherwise a queue of requests could use up the program's quota of locks. */
export class LongNames {
  readonly #lockspace: Lockspace
  readonly #byName = new Map<string, Spelling>()
  readonly #byRequest = new Map<LockRequest, Spelling>()

  constructor(lockspace: Lockspace) {
    this.#lockspace = lockspace
  }

  /** Holds the pieces of the request's name until `end`. */
  spell(request: LockRequest, parent: Lock): void {
    this.end(request)
    const known = this.#byName.get(request.name)
    const isUsable = known?.isWhole === true && known.parent === parent
    const spelling = isUsable ? known : this.#take(request.name, parent)
    if (spelling === undefined) return
    spelling.requests += 1
    this.#byName.set(request.name, spelling)
    this.#byRequest.set(request, spelling)
  }

  #take(name: string, parent: Lock): Spelling | undefined {
    const names = piecesOf(name)
    if (names.length === 0) return undefined
    const lose = (): undefined => {
      spelling.isWhole = false
    }
    const watch = (lock: Lock): Lock => {
      lock.signal.addEventListener('abort', lose)
      return lock
    }
    const pieces = names.map((piece) =>
      this.#lockspace.acquire(piece, { parent, mode: 'NL', anyOrder: true }).then(watch, lose),
    )
    const spelling: Spelling = { parent, pieces: Promise.all(pieces), requests: 0, isWhole: true }
    return spelling
  }

  /** Call this when a request has ended. The last request gives the pieces back. */
  end(request: LockRequest): void {
    const spelling = this.#byRequest.get(request)
    if (spelling === undefined) return
    this.#byRequest.delete(request)
    spelling.requests -= 1
    if (spelling.requests > 0) return
    if (this.#byName.get(request.name) === spelling) this.#byName.delete(request.name)
    void spelling.pieces.then((pieces) => {
      for (const piece of pieces) piece?.release()
    })
  }
}

/** The resources that encode a name. A name that fits into its own resource has none. */
function piecesOf(name: string): readonly Uint8Array[] {
  const bytes = bytesOf(name)
  if (bytes.length <= NAME_BYTES_MAX || bytes.length > SHOWN_BYTES_MAX) return []
  const head = Buffer.concat([Buffer.from(PREFIX), createHash('sha256').update(bytes).digest()])
  return Array.from({ length: Math.ceil(bytes.length / PIECE_BYTES) }, (_, at) =>
    Buffer.concat([
      head,
      Uint8Array.of(at >> 8, at),
      bytes.subarray(at * PIECE_BYTES, (at + 1) * PIECE_BYTES),
    ]),
  )
}

/**
 * Joins the pieces among the resources of a report. Returns each long name by its hashed name, both in the form of
 * reports. A name with a missing piece has another hash, so no lock gets that name.
 */
export function joinPieces(resources: readonly string[]): ReadonlyMap<string, string> {
  const pieces = [...new Set(resources.filter((resource) => resource.startsWith(PREFIX)))].sort()
  const groups = Map.groupBy(pieces, (piece) => piece.slice(0, NUMBER_AT)).values()
  const names = [...groups].map((group) => group.map((piece) => piece.slice(TEXT_AT)).join(''))
  return new Map(names.map((name) => [hashedName(Buffer.from(name, 'latin1')), name]))
}
