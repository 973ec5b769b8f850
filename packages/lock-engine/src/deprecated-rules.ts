/** The subpath `rules`, only for programs of earlier releases. */
export {
  /** @deprecated Internal to Holdfast. */ type Claim,
  /** @deprecated Internal to Holdfast. */ type Conversion,
  /** @deprecated Internal to Holdfast. */ canWrite,
  /** @deprecated Internal to Holdfast. */ forgetsWhatItBlocks,
  /** @deprecated Internal to Holdfast. */ givesUp,
  /** @deprecated Internal to Holdfast. */ hasInName,
  /** @deprecated Internal to Holdfast. */ isCompatible,
  /** @deprecated Internal to Holdfast. */ isDown,
  /** @deprecated Internal to Holdfast. */ isPlainCall,
  /** @deprecated Internal to Holdfast. */ isSameRange,
  /** @deprecated Internal to Holdfast. */ orphanNotReady,
  /** @deprecated Internal to Holdfast. */ overlaps,
  /** @deprecated Internal to Holdfast. */ usesFrom,
  /** @deprecated Internal to Holdfast. */ valueMove,
  /** @deprecated Internal to Holdfast. */ waitingTerms,
  /** @deprecated Internal to Holdfast. */ whileConverting,
} from './internal.ts'
