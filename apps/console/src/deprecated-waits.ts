/** The subpath `waits`, only for programs of earlier releases. */
export {
  /** @deprecated Internal to Holdfast. */ CIRCLE_MS,
  /** @deprecated Internal to Holdfast. */ type Circle,
  /** @deprecated Internal to Holdfast. */ findCircles,
  /** @deprecated Internal to Holdfast. */ findWaits,
  /** @deprecated Internal to Holdfast. */ lastingIdOf,
  /** @deprecated Internal to Holdfast. */ nameOfSession,
  /** @deprecated Internal to Holdfast. */ type OfSession,
  /** @deprecated Internal to Holdfast. */ runsInside,
  /** @deprecated Internal to Holdfast. */ type Step,
  /** @deprecated Internal to Holdfast. */ sessionOf,
  /** @deprecated Internal to Holdfast. */ type Wait,
} from './internal.ts'
