import { DatabaseSync } from 'node:sqlite'

/**
 * Texts by name, in a file that several processes share. The database remembers the highest fencing token that it
 * has seen for each name, and refuses a lower one. So a process that has lost its lock unawares changes nothing.
 */
export class Database {
  readonly #sqlite: DatabaseSync

  constructor(file: string) {
    this.#sqlite = new DatabaseSync(file, { timeout: 10_000 })
    this.#sqlite.exec(
      'create table if not exists entry (name text primary key, text text, fence integer)',
    )
  }

  /** Gives the text, or '' when there is none. From then on, no earlier holder of the lock can write. */
  read(name: string, token: bigint | undefined): string {
    return this.#run('fence = excluded.fence', name, '', token)
  }

  write(name: string, text: string, token: bigint | undefined): void {
    this.#run('fence = excluded.fence, text = excluded.text', name, text, token)
  }

  #run(change: string, name: string, text: string, token = 0n): string {
    const entry = this.#sqlite
      .prepare(
        `insert into entry values (?, ?, ?) on conflict (name)
         do update set ${change} where fence <= excluded.fence returning text`,
      )
      .get(name, text, token)
    if (entry === undefined) throw new Error(`a later holder of the lock has used ${name}`)
    return String(entry['text'])
  }
}
