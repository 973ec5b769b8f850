/** A map that creates a record when it is first asked for one. */
export class Records<Key, Record> extends Map<Key, Record> {
  readonly #create: () => Record

  constructor(create: () => Record) {
    super()
    this.#create = create
  }

  of(key: Key): Record {
    const record = this.get(key) ?? this.#create()
    this.set(key, record)
    return record
  }
}
