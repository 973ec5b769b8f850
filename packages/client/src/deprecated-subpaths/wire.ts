/** The subpath `wire`, only for programs of earlier releases. */
export {
  /** @deprecated Use `@holdfast/session/wire`. */ createCallReader,
  /** @deprecated Use `@holdfast/session/wire`. */ createCallWriter,
  /** @deprecated Use `@holdfast/session/wire`. */ createEventReader,
  /** @deprecated Use `@holdfast/session/wire`. */ createEventWriter,
  /** @deprecated Use `@holdfast/session/wire`. */ type Read,
  /** @deprecated Use `@holdfast/session/wire`. */ type WireOptions,
  /** @deprecated Use `@holdfast/session/wire`. */ type WireReader,
  /** @deprecated Use `@holdfast/session/wire`. */ type WireWriter,
} from '@holdfast/session/wire'
