/** Returns a function that writes a warning to standard error, with `json` as one object in a line. */
export function warnOn(json: boolean): (sentence: string) => void {
  return (message) => write(json, message, { event: 'warning' })
}

/** Writes the error that ends the command, in the same way. */
export function tellError(message: string, exitCode: number, json: boolean): void {
  write(json, message, { event: 'error', exitCode })
}

function write(json: boolean, message: string, fields: object): void {
  const line = json ? JSON.stringify({ message, ...fields }) : `holdfast: ${message}`
  process.stderr.write(`${line}\n`)
}
