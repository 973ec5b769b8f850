import { visible, visibleJson } from '@holdfast/primitives/internal'

/** Returns a function that writes a warning to standard error, with `json` as one object in a line. */
export function warnOn(json: boolean): (sentence: string) => void {
  return (message) => write(json, visible(message), { event: 'warning' })
}

/** Writes the error that ends the command, in the same way. Its message may have several lines. */
export function printExitError(message: string, exitCode: number, json: boolean): void {
  write(json, message, { event: 'error', exitCode })
}

function write(json: boolean, message: string, fields: object): void {
  const line = json
    ? visibleJson(JSON.stringify({ message, ...fields }))
    : `holdfast: ${message.split('\n').map(visible).join('\n')}`
  process.stderr.write(`${line}\n`)
}
