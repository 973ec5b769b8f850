/** Returns a function that writes a warning to standard error, with `json` as one object in a line. */
export function warnOn(json: boolean): (sentence: string) => void {
  return (message) => {
    const line = json ? JSON.stringify({ message, event: 'warning' }) : `holdfast: ${message}`
    process.stderr.write(`${line}\n`)
  }
}
