/** Work that yields after each piece. A piece takes a few microseconds. */
export type Job<Result = void> = Generator<void, Result>

/**
 * Long work, done in portions, because otherwise the event loop would stand still for too long. An example is
 * freeing the thousands of locks of a session that has ended. The engine serves other calls in between.
 *
 * The tables may change between two pieces, so each piece checks its objects before it changes anything.
 */
export class LongWork {
  readonly #portion: number
  readonly #jobs: Iterator<unknown>[] = []
  /** How many pieces may still be done in this turn. */
  #left: number

  constructor(portion: number) {
    this.#portion = portion
    this.#left = portion
  }

  get isOver(): boolean {
    return this.#jobs.length === 0
  }

  /** Begins a job at once. A short job is over when this returns. Other jobs wait for `goOn`. */
  begin(job: Iterator<unknown>): void {
    if (!this.#advance(job, piecesAtATime)) this.#jobs.push(job)
  }

  /** Leaves all of a job to `goOn`. */
  add(job: Iterator<unknown>): void {
    this.#jobs.push(job)
  }

  /** True when the portion of this turn is used up. */
  get isSpent(): boolean {
    return this.#left <= 0
  }

  /** Charges the portion for a walk through a long queue, which takes as long as many pieces. */
  spend(looks: number): void {
    this.#left -= Math.floor(looks / looksPerPiece)
  }

  newTurn(): void {
    this.#left = this.#portion
  }

  /**
   * Gives each job its turn, so that a short one does not wait for the end of a long one. `afterPiece` handles the
   * effects of a piece, so that their cost counts before the next piece.
   */
  goOn(afterPiece: () => void): void {
    while (this.#left > 0) {
      const job = this.#jobs.shift()
      if (job === undefined) break
      if (!this.#advance(job, piecesAtATime, afterPiece)) this.#jobs.push(job)
    }
  }

  /** Does some pieces of a job. True when the job is over. */
  #advance(job: Iterator<unknown>, piecesMax: number, afterPiece?: () => void): boolean {
    for (let pieces = 0; pieces < piecesMax && this.#left > 0; pieces += 1) {
      this.#left -= 1
      if (job.next().done === true) return true
      afterPiece?.()
    }
    return false
  }
}

const piecesAtATime = 64
const looksPerPiece = 16
