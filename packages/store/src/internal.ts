/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */
import { X509Certificate } from 'node:crypto'
import { StoreSetupError } from './store.ts'

/** Throws `StoreSetupError` for a file that is torn, or has no certificate. `file` names it in the message. */
export function certificateIn(text: string, file: string): X509Certificate {
  return orRefuse(`${file} has no whole certificate in PEM form`, () => {
    if (text.lastIndexOf('-----END') < text.lastIndexOf('-----BEGIN')) throw new Error('cut off')
    return new X509Certificate(text)
  })
}

/** Turns the error of an attempt on a file that a URL names into a `StoreSetupError`. */
export function orRefuse<Result>(fault: string, attempt: () => Result): Result {
  try {
    return attempt()
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    throw new StoreSetupError(`${fault} (${code ?? message}): mend the file or the URL`, { cause })
  }
}
