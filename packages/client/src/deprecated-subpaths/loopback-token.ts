/** The subpath `loopback-token`, only for programs of earlier releases. */
export {
  /** @deprecated Internal to Holdfast. */ loopbackPort,
  /** @deprecated Internal to Holdfast. */ publishLoopbackToken,
  /** @deprecated Internal to Holdfast. */ readLoopbackToken,
} from '@holdfast/transport-ws/internal'
