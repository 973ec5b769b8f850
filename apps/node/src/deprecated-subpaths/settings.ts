/** The subpath `settings`, only for programs of earlier releases. */
export {
  /** @deprecated Internal to Holdfast. */ type Configuration,
  /** @deprecated Internal to Holdfast. */ type ConfigurationSources,
  /** @deprecated Internal to Holdfast. */ type NodeSettings,
  /** @deprecated Internal to Holdfast. */ type PeerSetting,
  /** @deprecated Internal to Holdfast. */ readConfiguration,
  /** @deprecated Internal to Holdfast. */ type SettingFlag,
  /** @deprecated Internal to Holdfast. */ settingFlags,
} from '../daemon/settings.ts'
