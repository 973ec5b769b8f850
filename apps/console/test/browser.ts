import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { chromium } from 'playwright-core'

const NAMES = ['chromium', 'chromium-browser', 'google-chrome']

/** The browser of `CHROMIUM`, or the first one on the path. */
export const browserPath =
  process.env['CHROMIUM'] ??
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .flatMap((folder) => NAMES.map((name) => join(folder, name)))
    .find((path) => existsSync(path))

export function launch() {
  if (browserPath === undefined) throw new Error('install Chromium, or set CHROMIUM to its path')
  return chromium.launch({ executablePath: browserPath, args: ['--disable-gpu'] })
}
