/** The subpath `wire`, only for programs of earlier releases. */
export {
  /** @deprecated Internal to Holdfast. */ hotMessages,
} from '../gateway/hot-messages.ts'
