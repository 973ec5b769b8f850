/** The subpath `daemon`, only for programs of earlier releases. */
export {
  /** @deprecated Internal to Holdfast. */ type AccessFile,
  /** @deprecated Internal to Holdfast. */ accessFileAt,
  /** @deprecated Internal to Holdfast. */ type DaemonOptions,
  /** @deprecated Internal to Holdfast. */ type ListedUser,
  /** @deprecated Internal to Holdfast. */ type NewToken,
  /** @deprecated Internal to Holdfast. */ openStoppedNode,
  /** @deprecated Internal to Holdfast. */ runDaemon,
  /** @deprecated Internal to Holdfast. */ type StoppedNode,
} from '../daemon/index.ts'
