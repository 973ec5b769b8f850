/** The subpath `protocol`, only for programs of earlier releases. */
export {
  /** @deprecated Internal to Holdfast. */ webSocketProtocol,
} from './ws-protocol.ts'
