/** A preload that imitates the system that `IMITATE` names: its name, and that it has no `/proc`. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

Object.defineProperty(process, 'platform', { value: process.env['IMITATE'] })
const elsewhere = (path) => (`${path}`.startsWith('/proc') ? `/no-such${path}` : path)
for (const calls of [fs, fs.promises]) {
  for (const name of Object.keys(calls)) {
    if (!/^(readFile|readdir|readlink|exists|access|stat|open)(Sync)?$/.test(name)) continue
    const real = calls[name]
    calls[name] = (path, ...rest) => real(elsewhere(path), ...rest)
  }
}
syncBuiltinESMExports()
