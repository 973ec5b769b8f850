/**
 * Lets `query` show the long names of other programs. The resource of such a name is a hash. So each request also holds
 * NL locks whose names are the pieces of its name:
 *
 *     -piece:   the hash, 32 bytes   the piece's number, 2 bytes   up to 214 bytes of the name
 */
import { createHash } from 'node:crypto'
import { bytesOf, hashedName, NAME_BYTES_MAX } from './resource-name.ts'

const PREFIX = '-piece:'
const NUMBER_AT = PREFIX.length + 32
const TEXT_AT = NUMBER_AT + 2
const PIECE_BYTES = NAME_BYTES_MAX - TEXT_AT
/** A longer name would cost more than 4,900 locks. Other programs see only its hash. */
const SHOWN_BYTES_MAX = 1_048_576

/** The resources that spell a name. A name that fits into its own resource has none. */
export function piecesOf(name: string): readonly Uint8Array[] {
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
